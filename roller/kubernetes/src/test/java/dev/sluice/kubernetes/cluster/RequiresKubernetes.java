package dev.sluice.kubernetes.cluster;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Skips a test that uses {@link TestKubernetes} if a program is missing from the PATH. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(RequiresKubernetes.Condition.class)
public @interface RequiresKubernetes {

  /** Checks for the programs. */
  final class Condition implements ExecutionCondition {

    private static final List<String> PROGRAMS =
        List.of(
            "etcd",
            "kube-apiserver",
            "kube-controller-manager",
            "kube-scheduler",
            "kubectl",
            "helm");

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      List<String> missing = PROGRAMS.stream().filter(program -> !isOnPath(program)).toList();
      if (missing.isEmpty() && OS.LINUX.isCurrentOs()) {
        return ConditionEvaluationResult.enabled("Kubernetes is installed");
      }
      String reason =
          missing.isEmpty()
              ? "pods need the loopback addresses of Linux"
              : "not on the PATH: " + String.join(", ", missing);
      return ConditionEvaluationResult.disabled(reason);
    }

    private static boolean isOnPath(String program) {
      return Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
          .anyMatch(dir -> Files.isExecutable(Path.of(dir, program)));
    }
  }
}
