// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import java.util.List;

/**
 * Why clients that are listed in {@code logins} cannot be served.
 *
 * @param cause a sentence fragment without secrets
 */
public record LoginProblem(List<ClientPrincipal> clients, String cause) {

  /**
   * Returns a predicate whose subject is the virtual cluster, such as "cannot serve user a: ...".
   */
  @Override
  public String toString() {
    return "cannot serve %s: %s".formatted(TruncatedListFormat.format(clients), cause);
  }
}
