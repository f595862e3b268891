/** Tries the logins of the target before the clients move. */
@NullMarked
package dev.sluice.switchover.proxy.login;

import org.jspecify.annotations.NullMarked;
