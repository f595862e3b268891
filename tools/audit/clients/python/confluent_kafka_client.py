# SPDX-License-Identifier: Apache-2.0
"""The audit client for confluent-kafka, which bundles librdkafka."""

import time

from confluent_kafka import Consumer, KafkaException, Producer, libversion
from confluent_kafka.admin import AdminClient, NewTopic

from harness import Task, RateLimiter, RebalanceReporter, emit, librdkafka_security_config, forward_logs


def common_config(task):
    return {
        "bootstrap.servers": task.bootstrap,
        "client.id": task.client,
        **librdkafka_security_config(task.security),
        "logger": forward_logs("librdkafka"),
        # librdkafka recovers from these errors itself, so they count as warnings.
        "error_cb": lambda error: emit("log", level="WARN", text="error_cb: %s" % error),
    }


def create_topic(task):
    admin = AdminClient(common_config(task))
    created = admin.create_topics([NewTopic(task.topic, 3, 3)])[task.topic]
    while not created.done():
        admin.poll(0.1)
    created.result()


def produce(task):
    producer = Producer({**common_config(task), "acks": "all"})

    def delivery_callback(sequence):
        def callback(error, _):
            if error is None:
                emit("acked", seq=sequence)
            else:
                emit("exception", text=str(error))

        return callback

    limiter = RateLimiter(task)
    sequence = 0
    while not task.stopped.is_set():
        producer.poll(limiter.reserve())
        while limiter.next_send_time > time.monotonic():
            producer.poll(max(0.0, limiter.next_send_time - time.monotonic()))
        emit("sent", seq=sequence)
        try:
            producer.produce(
                task.topic,
                key=task.key(sequence),
                value=task.value(sequence),
                on_delivery=delivery_callback(sequence),
            )
        except (BufferError, KafkaException) as error:
            emit("exception", text=repr(error))
        sequence += 1
    producer.flush(30)


def consume(task):
    rebalances = RebalanceReporter()
    consumer = Consumer(
        {**common_config(task), "group.id": task.client, "auto.offset.reset": "earliest"}
    )
    consumer.subscribe([task.topic], on_assign=lambda *_: rebalances.on_assigned())
    while not task.stopped.is_set():
        message = consumer.poll(0.1)
        if message is None:
            continue
        if message.error():
            emit("exception", text=str(message.error()))
        else:
            emit("consumed", partition=message.partition(), value=message.value().decode("latin-1"))
    consumer.close()


task = Task()
emit("started", version=libversion()[0])
{"admin": create_topic, "producer": produce, "consumer": consume}[task.role](task)
emit("done")
