// SPDX-License-Identifier: Apache-2.0
/** Describes a local cluster: its nodes, their roles and their Kafka versions. */
@NullMarked
package dev.sluice.localcluster.config;

import org.jspecify.annotations.NullMarked;
