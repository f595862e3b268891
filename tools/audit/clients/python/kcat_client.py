# SPDX-License-Identifier: Apache-2.0
"""The audit client for kcat, which runs as a subprocess. Uses only the standard library."""

import os
import subprocess
import sys
import threading
import time

from harness import Task, RateLimiter, RebalanceReporter, emit, librdkafka_security_config


def start_kcat(task, *arguments, **pipes):
    # Without -E, kcat exits when all its connections are down, and its later records cannot be checked.
    settings = ["-E", "-b", task.bootstrap, "-X", "client.id=" + task.client]
    # Other users can read a command line, so the password goes through a pipe.
    read_end, write_end = os.pipe()
    with open(write_end, "w", encoding="utf-8") as config:
        for name, value in librdkafka_security_config(task.security).items():
            config.write(f"{name}={value}\n")
    return subprocess.Popen(
        ["kcat", "-F", f"/dev/fd/{read_end}", *settings, *arguments],
        pass_fds=[read_end],
        stderr=subprocess.PIPE,
        text=True,
        encoding="latin-1",
        bufsize=1,
        **pipes,
    )


def forward_log_line(line):
    """Reports warnings and errors from librdkafka ('%LEVEL|time|FACILITY|...') and kcat ('% text')."""
    if line.startswith("%") and line[1:2].isdigit():
        level = int(line[1])
        if level <= 4:
            text = line.split("|", 3)[-1]
            emit("log", level="ERROR" if level <= 3 else "WARN", text=text.strip())
    elif line.startswith("% ERROR") and "All broker connections are down" in line:
        emit("exception", text="all broker connections are down, which ends kcat without -E")
    elif line.startswith("% ERROR") or line.startswith("% FATAL"):
        emit("log", level="ERROR", text=line.strip())


def produce(task):
    # Use one partition, so that delivery reports can be matched to records by position.
    process = start_kcat(
        task, "-P", "-t", task.topic, "-p", "0", "-K:", "-vv", stdin=subprocess.PIPE
    )

    def read_stderr():
        completed = 0
        for line in process.stderr:
            if "delivered to partition" in line:
                emit("acked", seq=completed)
                completed += 1
            elif "Delivery failed" in line:
                emit("exception", text=line.strip())
                completed += 1
            else:
                forward_log_line(line)

    listener = threading.Thread(target=read_stderr)
    listener.start()
    limiter = RateLimiter(task)
    sequence = 0
    while not task.stopped.is_set() and process.poll() is None:
        time.sleep(limiter.reserve())
        emit("sent", seq=sequence)
        record = "%s:%s\n" % (task.key(sequence).decode(), task.value(sequence).decode())
        try:
            process.stdin.write(record)
            process.stdin.flush()
        except BrokenPipeError:
            break
        sequence += 1
    try:
        process.stdin.close()
    except BrokenPipeError:
        pass
    status = process.wait(35)
    listener.join(5)
    return status


def consume(task):
    rebalances = RebalanceReporter()
    process = start_kcat(
        task,
        "-G", task.client,
        "-X", "auto.offset.reset=earliest",
        "-u",
        "-f", "%p %s\n",
        task.topic,
        stdout=subprocess.PIPE,
    )

    def read_stderr():
        for line in process.stderr:
            if "rebalanced" in line and "assigned" in line:
                rebalances.on_assigned()
            else:
                forward_log_line(line)

    def terminate_on_stop():
        task.stopped.wait()
        process.terminate()

    threading.Thread(target=read_stderr, daemon=True).start()
    threading.Thread(target=terminate_on_stop, daemon=True).start()
    for line in process.stdout:
        partition, value = line.rstrip("\n").split(" ", 1)
        emit("consumed", partition=int(partition), value=value)
    status = process.wait(15)
    return 0 if task.stopped.is_set() else status or 1


task = Task()
status = (produce if task.role == "producer" else consume)(task)
if status != 0:
    emit("exception", text="kcat exited with status %d" % status)
emit("done")
sys.exit(0)
