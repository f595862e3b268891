// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import dev.sluice.proxy.protocol.Endpoint;

/**
 * The endpoints that abuse scenarios connect to.
 *
 * @param plaintext a plaintext endpoint backed by Kafka
 * @param tls a TLS endpoint backed by Kafka
 * @param faulty an endpoint backed by a faulty broker
 * @param unreachable an endpoint whose upstream refuses connections
 * @param largeTopicLeader the endpoint of the large topic's leader
 * @param largeTopic the name of the large topic
 */
record AbuseTargets(
    Endpoint plaintext,
    Endpoint tls,
    Endpoint faulty,
    Endpoint unreachable,
    Endpoint largeTopicLeader,
    String largeTopic) {}
