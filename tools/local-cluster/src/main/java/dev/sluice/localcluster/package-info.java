// SPDX-License-Identifier: Apache-2.0
/**
 * Runs a KRaft cluster on the local machine, with one JVM per node. Requires Linux or macOS.
 *
 * <p>{@link dev.sluice.localcluster.LocalCluster#start} allocates ports, creates the node
 * directories and starts a supervisor process that owns the nodes. Callers send it commands over
 * loopback, authenticated by a token in an owner-only file. A restart therefore completes even if
 * the caller is killed.
 *
 * <p>Each process detects the death of its parent by EOF on standard input. The supervisor then
 * kills its nodes, a node exits, and a reaper shell kills paused nodes that cannot exit. No process
 * is left behind if any one of them dies.
 */
@NullMarked
package dev.sluice.localcluster;

import org.jspecify.annotations.NullMarked;
