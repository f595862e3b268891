# SPDX-License-Identifier: Apache-2.0
"""The audit client for kafka-python."""

import importlib.util
import logging
import sys
import time

# kafka-python 2.0 bundles a release of six that Python 3.12 and later cannot import.
if importlib.util.find_spec("six"):
    import six

    sys.modules["kafka.vendor.six.moves"] = six.moves

from kafka import ConsumerRebalanceListener, KafkaConsumer, KafkaProducer, __version__
from kafka.admin import KafkaAdminClient, NewTopic
from kafka.errors import KafkaConnectionError, KafkaError

from harness import Task, RateLimiter, RebalanceReporter, emit, forward_logs, security_config


def retry_resets_before_tls_handshake():
    """Patches version 3.0.12 to raise a retriable error for a connection reset before the TLS handshake.

    A stopping broker resets the connections that it has not accepted yet. The library then raises an
    OSError, but it retries only a KafkaError, so its metadata refresh stops for good, even without a proxy.
    """
    from kafka.net.transport import KafkaSSLTransport

    original_init = KafkaSSLTransport.__init__

    def init(*args, **kwargs):
        try:
            original_init(*args, **kwargs)
        except ConnectionError as error:
            raise KafkaConnectionError(error) from error

    KafkaSSLTransport.__init__ = init


def common_config(task):
    security = security_config(task.security, "security_protocol", {
        "ca": "ssl_cafile",
        "certificate": "ssl_certfile",
        "key": "ssl_keyfile",
        "mechanism": "sasl_mechanism",
        "user": "sasl_plain_username",
        "password": "sasl_plain_password",
    })
    config = {"bootstrap_servers": task.bootstrap, "client_id": task.client, **security}
    if __version__.startswith("2.0."):
        # By default, this release fails if its first connection takes more than two seconds.
        config["api_version_auto_timeout_ms"] = 60_000
    return config


def create_topic(task):
    admin = KafkaAdminClient(**common_config(task))
    admin.create_topics([NewTopic(task.topic, 3, 3)])
    admin.close()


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
    consumer.subscribe([task.topic], listener=RebalanceListener())
    # Fetch the subscription's metadata before joining. Otherwise version 3.0.12 rejoins when it arrives,
    # and never applies the assignment if that takes longer than one poll, even without a proxy.
    consumer.topics()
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
    # Version 3.0.12 closes its sockets on this thread. If its I/O thread is reading a response at that
    # moment, it logs an error, even without a proxy. The audit must not count that against the deployment.
    logging.getLogger("kafka.net").setLevel(logging.CRITICAL)
    consumer.close()


if __version__.startswith("3."):
    retry_resets_before_tls_handshake()
task = Task()
forward_logs("kafka")
emit("started", version=__version__)
{"admin": create_topic, "producer": produce, "consumer": consume}[task.role](task)
emit("done")
