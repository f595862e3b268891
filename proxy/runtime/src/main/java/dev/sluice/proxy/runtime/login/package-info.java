// SPDX-License-Identifier: Apache-2.0
/**
 * The credentials that the proxy presents to brokers, and those that it accepts from clients. Most
 * of Kafka's SASL classes are internal, so no other package of the proxy uses them.
 */
@NullMarked
package dev.sluice.proxy.runtime.login;

import org.jspecify.annotations.NullMarked;
