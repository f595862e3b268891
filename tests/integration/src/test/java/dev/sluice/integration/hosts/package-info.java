// SPDX-License-Identifier: Apache-2.0
/** Tests Sluice on hosts with real systemd, sshd and sudo. Without root, the tests are skipped. */
@NullMarked
package dev.sluice.integration.hosts;

import org.jspecify.annotations.NullMarked;
