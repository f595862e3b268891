// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;

/** Marks an acceptance test that boots {@link TestHosts}, and skips it where they cannot boot. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("acceptance")
@EnabledIf(
    value = "dev.sluice.integration.hosts.TestHosts#isSupported",
    disabledReason = "the test hosts need root and debootstrap")
@interface OnHosts {}
