// The audit client for KafkaJS, which honors KIP-219 throttling and retries cancelled requests.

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

function createClient(task) {
  return new Kafka({
    clientId: task.client,
    brokers: task.bootstrap.split(","),
    logLevel: logLevel.WARN,
    logCreator: eventLogger,
  });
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
await (task.role === "producer" ? produce(task) : consume(task));
emit("done");
process.exit(0);
