// SPDX-License-Identifier: Apache-2.0
/**
 * TLS configuration and the loading of keys and certificates.
 *
 * <p>{@link dev.sluice.proxy.runtime.tls.TlsConfig} records a digest of each file, so that a reload
 * detects a rotated certificate. {@link dev.sluice.proxy.runtime.tls.SslContextLoader} reads the
 * files and may block. Error messages name the configuration key to correct and never contain
 * secrets.
 */
@NullMarked
package dev.sluice.proxy.runtime.tls;

import org.jspecify.annotations.NullMarked;
