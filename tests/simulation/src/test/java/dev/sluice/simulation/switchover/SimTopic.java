package dev.sluice.simulation.switchover;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The topic of one of the two logs, which can be deleted, created by a broker and written to. */
final class SimTopic<T> {

  private final Function<String, T> empty;
  private final BiFunction<T, String, T> fold;
  private final Runnable onChange;

  /** The state after each record. */
  private final List<T> states = new ArrayList<>();

  private int incarnations;
  private String id = "";

  SimTopic(Function<String, T> empty, BiFunction<T, String, T> fold, Runnable onChange) {
    this.empty = empty;
    this.fold = fold;
    this.onChange = onChange;
    delete();
  }

  void delete() {
    reset("");
  }

  void create() {
    if (id.isEmpty()) {
      reset("id" + ++incarnations);
    }
  }

  private void reset(String topicId) {
    id = topicId;
    states.clear();
    states.add(empty.apply(id));
  }

  /** Does nothing if the topic does not exist. */
  void append(String text) {
    if (!id.isEmpty()) {
      states.add(fold.apply(latest(), text));
      onChange.run();
    }
  }

  T latest() {
    return states.getLast();
  }

  /** Returns what a deposed leader has, which lacks the last record. */
  T outdated() {
    return states.get(Math.max(0, states.size() - 2));
  }

  String id() {
    return id;
  }
}
