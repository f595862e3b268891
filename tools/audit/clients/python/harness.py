# SPDX-License-Identifier: Apache-2.0
"""The client side of the audit protocol. See ../README.md."""

import json
import logging
import os
import sys
import threading
import time


def emit(event, **fields):
    line = json.dumps({"event": event, **fields})
    with _stdout_lock:
        sys.stdout.write(line + "\n")
        sys.stdout.flush()


_stdout_lock = threading.Lock()


class Task:
    """The parameters of the start command, updated by later rate and stop commands."""

    def __init__(self):
        line = sys.stdin.readline()
        if not line:
            sys.exit(0)
        command = json.loads(line)
        self.role = command["role"]
        self.bootstrap = command["bootstrap"]
        self.topic = command["topic"]
        self.client = command["client"]
        self.producer = command["producer"]
        self.rate = command["rate"]
        self.size = command["size"]
        self.security = command.get("security")
        self.stopped = threading.Event()
        threading.Thread(target=self._read_commands, daemon=True).start()

    def _read_commands(self):
        for line in sys.stdin:
            command = json.loads(line)
            if command.get("command") == "stop":
                self.stopped.set()
            elif command.get("command") == "rate":
                self.rate = command["rate"]
        # The audit process has exited.
        if not self.stopped.is_set():
            os._exit(3)

    def key(self, sequence):
        return ("k%d" % (sequence % 101)).encode()

    def value(self, sequence):
        prefix = "%s %d " % (self.producer, sequence)
        padding = chr(ord("a") + sequence % 26)
        return (prefix + padding * max(0, self.size - len(prefix))).encode()


def security_config(security, protocol_setting, settings):
    """Translates the fields of the start command's security object to a library's settings."""
    if security is None:
        return {}
    config = {settings[field]: value for field, value in security.items()}
    transport = "SSL" if "ca" in security else "PLAINTEXT"
    config[protocol_setting] = "SASL_" + transport if "mechanism" in security else transport
    return config


def librdkafka_security_config(security):
    """Returns the librdkafka properties for TLS and SASL."""
    return security_config(security, "security.protocol", {
        "ca": "ssl.ca.location",
        "certificate": "ssl.certificate.location",
        "key": "ssl.key.location",
        "mechanism": "sasl.mechanisms",
        "user": "sasl.username",
        "password": "sasl.password",
    })


class RateLimiter:
    """Spaces records evenly at the task's rate, without catching up after a stall."""

    def __init__(self, task):
        self.task = task
        self.next_send_time = time.monotonic()

    def reserve(self):
        """Reserves the next send time and returns the seconds until then."""
        now = time.monotonic()
        period = 1.0 / self.task.rate
        self.next_send_time = max(self.next_send_time + period, now - period)
        return max(0.0, self.next_send_time - now)


class _EventLogHandler(logging.Handler):
    def emit(self, record):
        level = "ERROR" if record.levelno >= logging.ERROR else "WARN"
        emit("log", level=level, text="%s: %s" % (record.name, record.getMessage()))


def forward_logs(name=None):
    """Reports a logger's warnings and errors as events, and returns the logger."""
    logger = logging.getLogger(name)
    logger.addHandler(_EventLogHandler(level=logging.WARNING))
    logger.setLevel(logging.WARNING)
    logger.propagate = False
    return logger


class RebalanceReporter:
    """Reports every partition assignment after the first as a rebalance."""

    def __init__(self):
        self.joined = False

    def on_assigned(self):
        if self.joined:
            emit("rebalance")
        self.joined = True
