// SPDX-License-Identifier: Apache-2.0
// The audit client for KafkaJS, which honors KIP-219 throttling and retries cancelled requests.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Kafka, Partitioners, logLevel } from "kafkajs";
import { emit, readTask, createRecord } from "./harness.mjs";

const eventLogger = () => ({ namespace, level, log }) => {
  if (level <= logLevel.WARN) {
    emit("log", {
      level: level <= logLevel.ERROR ? "ERROR" : "WARN",
      text: `${namespace ?? "kafkajs"}: ${log.message}${log.error ? ": " + log.error : ""}`,
    });
  }
};

function securityOptions(security) {
  if (!security) return {};
  const read = (path) => path && readFileSync(path);
  return {
    ssl: security.ca && { ca: read(security.ca), cert: read(security.certificate), key: read(security.key) },
    sasl: security.mechanism && {
      mechanism: security.mechanism.toLowerCase(),
      username: security.user,
      password: security.password,
    },
  };
}

function createClient(task) {
  return new Kafka({
    clientId: task.client,
    brokers: task.bootstrap.split(","),
    logLevel: logLevel.WARN,
    logCreator: eventLogger,
    ...securityOptions(task.security),
  });
}

async function createTopic(task) {
  const admin = createClient(task).admin();
  await admin.connect();
  // Waiting for leaders fails on KRaft clusters if the broker has not seen the topic yet.
  await admin.createTopics({
    topics: [{ topic: task.topic, numPartitions: 3, replicationFactor: 3 }],
    waitForLeaders: false,
  });
  await admin.disconnect();
}

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Sends one batch at a time, because KafkaJS does not order concurrent sends. */
async function produce(task) {
  const producer = createClient(task).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  let sequence = 0;
  let nextSendMs = performance.now();
  while (!task.isStopped) {
    await sleep(Math.max(5, nextSendMs - performance.now()));
    const now = performance.now();
    const intervalMs = 1000 / task.rate;
    // Catch up by at most 100 ms after a stall.
    nextSendMs = Math.max(nextSendMs, now - 100);
    const messages = [];
    const first = sequence;
    for (; nextSendMs <= now; nextSendMs += intervalMs) {
      emit("sent", { seq: sequence });
      messages.push(createRecord(task, sequence++));
    }
    if (messages.length === 0) continue;
    try {
      await producer.send({ topic: task.topic, acks: -1, messages });
      for (let seq = first; seq < sequence; seq++) emit("acked", { seq });
    } catch (error) {
      emit("exception", { text: String(error) });
    }
  }
  await producer.disconnect();
}

async function consume(task) {
  const consumer = createClient(task).consumer({ groupId: task.client });
  let joined = false;
  consumer.on(consumer.events.GROUP_JOIN, () => {
    if (joined) emit("rebalance");
    joined = true;
  });
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    emit("exception", { text: `crash: ${payload.error}` });
  });
  await consumer.connect();
  await consumer.subscribe({ topic: task.topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      emit("consumed", { partition, value: message.value.toString("latin1") });
    },
  });
  await task.stopped;
  await consumer.disconnect();
}

const task = await readTask();
emit("started", { version: createRequire(import.meta.url)("kafkajs/package.json").version });
await { admin: createTopic, producer: produce, consumer: consume }[task.role](task);
emit("done");
process.exit(0);
