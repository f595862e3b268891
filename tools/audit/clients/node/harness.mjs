// SPDX-License-Identifier: Apache-2.0
// The client side of the audit protocol. See ../README.md.

import { createInterface } from "node:readline";

export function emit(event, fields = {}) {
  process.stdout.write(JSON.stringify({ event, ...fields }) + "\n");
}

/** Waits for the start command and returns a task that later commands update. */
export function readTask() {
  return new Promise((onStart) => {
    let task;
    const lines = createInterface({ input: process.stdin });
    lines.on("line", (line) => {
      const command = JSON.parse(line);
      if (command.command === "start") {
        let stop;
        const stopped = new Promise((resolve) => (stop = resolve));
        task = { ...command, isStopped: false, stopped, stop };
        onStart(task);
      } else if (command.command === "rate" && task) {
        task.rate = command.rate;
      } else if (command.command === "stop" && task) {
        task.isStopped = true;
        task.stop();
      }
    });
    // The audit process has exited.
    lines.on("close", () => {
      if (!task?.isStopped) process.exit(task ? 3 : 0);
    });
  });
}

export function createRecord(task, sequence) {
  const prefix = `${task.producer} ${sequence} `;
  const padding = String.fromCharCode(97 + (sequence % 26));
  return { key: `k${sequence % 101}`, value: prefix.padEnd(task.size, padding) };
}
