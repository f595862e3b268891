// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.util.Optional;

/**
 * The credentials and TLS settings of a recovery probe.
 *
 * @param secret the user's password or, without a username, a bearer token
 */
public record ProbeSecurityConfig(
    Optional<TlsConfig> tls, Optional<String> username, Optional<PasswordSource> secret) {}
