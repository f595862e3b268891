// SPDX-License-Identifier: Apache-2.0
/** The commands that edit {@code authentication.usersFile}. */
@NullMarked
package dev.sluice.app.cli.users;

import org.jspecify.annotations.NullMarked;
