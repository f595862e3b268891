// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import java.util.List;

/**
 * The rules that produced records must follow.
 *
 * @param maxRecordBytes the maximum uncompressed size of a record
 * @param keyRequired whether a record must have a key
 * @param requiredHeaders the names of the headers that a record must have
 * @param maxDecompressedBytes the maximum number of bytes to decompress for one request
 */
record RecordRules(
    long maxRecordBytes,
    boolean keyRequired,
    List<String> requiredHeaders,
    long maxDecompressedBytes) {}
