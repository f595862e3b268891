// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.snapshot.NodeChecks.HookResult;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A verify hook that runs a command. Exit status 0 passes the node, 75 means "not yet", and any
 * other status is a failure. A command that cannot be run says nothing about the node, so it counts
 * as "not yet".
 *
 * @param variables expands the placeholders in the command
 */
public record CommandVerifyHook(StepCommand command, Variables variables) implements VerifyHook {

  /** The exit status for a temporary failure, from {@code sysexits.h}. */
  private static final int EX_TEMPFAIL = 75;

  /** The statuses that POSIX reserves for a program that is not executable, or is missing. */
  private static final Set<Integer> CANNOT_RUN = Set.of(126, 127);

  /** Expands the placeholders of one argument. */
  @FunctionalInterface
  public interface Variables {
    String expand(String argument, RollNode node) throws IOException;
  }

  @Override
  public HookResult verify(RollNode node) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>();
    for (String argument : command.template().arguments()) {
      arguments.add(variables.expand(argument, node));
    }
    CommandResult result = CommandResult.run(arguments, command.timeout());
    if (result.exitCode() == 0) {
      return HookResult.PASSED;
    }
    if (CANNOT_RUN.contains(result.exitCode())) {
      return HookResult.notYet(result.describeExit(arguments));
    }
    if (result.exitCode() != EX_TEMPFAIL) {
      return HookResult.failed(result.describeExit(arguments));
    }
    if (result.output().isBlank()) {
      return HookResult.notYet(result.describeExit(arguments));
    }
    String lastLine = result.output().strip().lines().toList().getLast();
    return HookResult.notYet(CommandResult.tail(lastLine));
  }
}
