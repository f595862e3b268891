package dev.sluice.switchover.command.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Runs blocking tasks on virtual threads. No task outlives the call that started it. */
public final class Tasks {

  private Tasks() {}

  /** A blocking operation. The message of its {@code IOException} is for the operator. */
  public interface Task<T> {
    T run() throws IOException, InterruptedException;
  }

  /** A task without a result. */
  public interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** Returns the results in order, or throws the first task's failure once all have ended. */
  static <T> List<T> all(List<? extends Task<T>> tasks) throws IOException, InterruptedException {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = new ArrayList<T>();
      for (var future :
          executor.invokeAll(tasks.stream().<Callable<T>>map(task -> task::run).toList())) {
        results.add(resultOf(future));
      }
      return results;
    }
  }

  public static <T> List<T> both(Task<T> first, Task<T> second)
      throws IOException, InterruptedException {
    return all(List.of(first, second));
  }

  public static void together(Action... actions) throws IOException, InterruptedException {
    var tasks = new ArrayList<Task<Boolean>>();
    for (var action : actions) {
      tasks.add(
          () -> {
            action.run();
            return true;
          });
    }
    all(tasks);
  }

  /** Runs a task. If the task times out, interrupts it and returns empty. */
  public static <T> Optional<T> within(Duration timeout, Task<T> task)
      throws IOException, InterruptedException {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      var future =
          executor
              .invokeAll(List.<Callable<T>>of(task::run), timeout.toMillis(), TimeUnit.MILLISECONDS)
              .getFirst();
      return future.isCancelled() ? Optional.empty() : Optional.of(resultOf(future));
    }
  }

  private static <T> T resultOf(Future<T> future) throws IOException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case InterruptedException _ -> throw new InterruptedException();
        case RuntimeException bug -> throw bug;
        case null, default -> throw new IllegalStateException(e.getCause());
      }
    }
  }
}
