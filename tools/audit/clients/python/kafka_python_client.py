"""The audit client for kafka-python."""

import time

from kafka import ConsumerRebalanceListener, KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError

from harness import Task, RateLimiter, RebalanceReporter, emit, forward_logs


def common_config(task):
    security = task.security
    settings = {"bootstrap_servers": task.bootstrap, "client_id": task.client}
    return settings if security is None else {
        **settings,
        "security_protocol": "SASL_SSL",
        "ssl_cafile": security["ca"],
        "ssl_certfile": security["certificate"],
        "ssl_keyfile": security["key"],
        "sasl_mechanism": security["mechanism"],
        "sasl_plain_username": security["user"],
        "sasl_plain_password": security["password"],
    }


def produce(task):
    producer = KafkaProducer(**common_config(task), acks="all")
    limiter = RateLimiter(task)
    sequence = 0
    while not task.stopped.is_set():
        time.sleep(limiter.reserve())
        emit("sent", seq=sequence)
        try:
            future = producer.send(
                task.topic, key=task.key(sequence), value=task.value(sequence)
            )
            future.add_callback(lambda _, seq=sequence: emit("acked", seq=seq))
            future.add_errback(lambda error: emit("exception", text=repr(error)))
        except KafkaError as error:
            emit("exception", text=repr(error))
        sequence += 1
    producer.flush(30)
    producer.close(10)


class RebalanceListener(ConsumerRebalanceListener):
    def __init__(self):
        self.rebalances = RebalanceReporter()

    def on_partitions_assigned(self, assigned):
        self.rebalances.on_assigned()

    def on_partitions_revoked(self, revoked):
        pass


def consume(task):
    consumer = KafkaConsumer(
        **common_config(task),
        group_id=task.client,
        auto_offset_reset="earliest",
    )
    # Fetch metadata first. If version 3.0.12 joins the group before it knows the topic, it never
    # gets an assignment. This affected 5 to 8% of starts, even without a proxy.
    consumer.partitions_for_topic(task.topic)
    consumer.subscribe([task.topic], listener=RebalanceListener())
    while not task.stopped.is_set():
        try:
            for partition, records in consumer.poll(timeout_ms=100).items():
                for record in records:
                    emit(
                        "consumed",
                        partition=partition.partition,
                        value=record.value.decode("latin-1"),
                    )
        except KafkaError as error:
            emit("exception", text=repr(error))
    consumer.close()


task = Task()
forward_logs("kafka")
(produce if task.role == "producer" else consume)(task)
emit("done")
