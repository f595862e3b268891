// SPDX-License-Identifier: Apache-2.0
/**
 * The topic prefix filter, which isolates the tenants of one Kafka cluster.
 *
 * <p>{@link dev.sluice.proxy.filter.builtin.prefix.TopicPrefixFilter} adds the tenant's prefix to
 * topic names, group IDs and transactional IDs in requests. It strips the prefix from responses and
 * omits the resources of other tenants. A test checks the rewritten fields against Kafka's message
 * specifications.
 *
 * <p>{@link dev.sluice.proxy.filter.builtin.prefix.TenantAllowList} denies everything that belongs
 * to no tenant.
 *
 * <p>Names also occur in consumer protocol payloads, subscription patterns, ACLs and config
 * resources, where the specifications do not mark them.
 */
@NullMarked
package dev.sluice.proxy.filter.builtin.prefix;

import org.jspecify.annotations.NullMarked;
