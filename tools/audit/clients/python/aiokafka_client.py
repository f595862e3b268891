# SPDX-License-Identifier: Apache-2.0
"""The audit client for aiokafka."""

import asyncio

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, ConsumerRebalanceListener
from aiokafka.errors import KafkaError
from aiokafka.helpers import create_ssl_context

from harness import Task, RateLimiter, RebalanceReporter, emit, forward_logs, security_config


def common_config(task):
    config = security_config(task.security, "security_protocol", {
        "ca": "cafile",
        "certificate": "certfile",
        "key": "keyfile",
        "mechanism": "sasl_mechanism",
        "user": "sasl_plain_username",
        "password": "sasl_plain_password",
    })
    if "cafile" in config:
        files = {name: config.pop(name, None) for name in ("cafile", "certfile", "keyfile")}
        config["ssl_context"] = create_ssl_context(**files)
    return {"bootstrap_servers": task.bootstrap, "client_id": task.client, **config}


async def produce(task):
    producer = AIOKafkaProducer(**common_config(task), acks="all")
    await producer.start()

    def delivery_callback(sequence):
        def callback(future):
            if future.exception() is None:
                emit("acked", seq=sequence)
            else:
                emit("exception", text=repr(future.exception()))

        return callback

    limiter = RateLimiter(task)
    sequence = 0
    while not task.stopped.is_set():
        await asyncio.sleep(limiter.reserve())
        emit("sent", seq=sequence)
        try:
            future = await producer.send(
                task.topic, key=task.key(sequence), value=task.value(sequence)
            )
            future.add_done_callback(delivery_callback(sequence))
        except KafkaError as error:
            emit("exception", text=repr(error))
        sequence += 1
    await asyncio.wait_for(producer.stop(), 30)
    await asyncio.sleep(0)


class RebalanceListener(ConsumerRebalanceListener):
    def __init__(self):
        self.rebalances = RebalanceReporter()

    def on_partitions_assigned(self, assigned):
        self.rebalances.on_assigned()

    def on_partitions_revoked(self, revoked):
        pass


async def consume(task):
    consumer = AIOKafkaConsumer(
        **common_config(task),
        group_id=task.client,
        auto_offset_reset="earliest",
    )
    consumer.subscribe([task.topic], listener=RebalanceListener())
    await consumer.start()
    while not task.stopped.is_set():
        try:
            for partition, records in (await consumer.getmany(timeout_ms=100)).items():
                for record in records:
                    emit(
                        "consumed",
                        partition=partition.partition,
                        value=record.value.decode("latin-1"),
                    )
        except KafkaError as error:
            emit("exception", text=repr(error))
    await asyncio.wait_for(consumer.stop(), 15)


task = Task()
forward_logs("aiokafka")
asyncio.run((produce if task.role == "producer" else consume)(task))
emit("done")
