// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.cluster;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Gives a test class the Kubernetes cluster to itself, or skips the class if there is none. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("acceptance")
@Tag("kubernetes")
@ResourceLock("kubernetes")
@EnabledIfEnvironmentVariable(
    named = "SLUICE_TEST_CLUSTER",
    matches = ".+",
    disabledReason = "needs a Kubernetes cluster, which '.ci/run kubernetes' starts as root")
public @interface RequiresKubernetes {}
