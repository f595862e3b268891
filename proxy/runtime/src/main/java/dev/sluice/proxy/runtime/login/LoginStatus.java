// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What operators see of an element of {@code logins}. Contains no secret.
 *
 * @param principal the user name or certificate subject that brokers get, if the file shows it
 * @param mechanism the SASL mechanism, or else {@code SSL} or {@code PLAINTEXT}
 * @param error why the latest attempt to log in failed, if it did
 */
public record LoginStatus(
    List<ClientPrincipal> clients,
    Path propertiesFile,
    Optional<String> principal,
    String mechanism,
    Optional<String> error) {}
