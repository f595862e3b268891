package dev.sluice.roller.platform;

import dev.sluice.roller.RollNode;
import dev.sluice.roller.verify.VerifyHook;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A verify hook that passes if a command exits with status 0.
 *
 * @param variables expands the placeholders in the command
 */
public record CommandVerifyHook(StepCommand command, Variables variables) implements VerifyHook {

  /** Expands the placeholders of one argument. */
  @FunctionalInterface
  public interface Variables {
    String expand(String argument, RollNode node) throws IOException;
  }

  @Override
  public void verify(RollNode node) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>();
    for (String argument : command.template().arguments()) {
      arguments.add(variables.expand(argument, node));
    }
    CommandResult.run(arguments, command.timeout()).outputOrThrow(arguments);
  }
}
