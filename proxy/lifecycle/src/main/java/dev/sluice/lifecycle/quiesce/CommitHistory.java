package dev.sluice.lifecycle.quiesce;

import java.util.OptionalLong;

/**
 * The timing of a connection's OffsetCommit requests, in nanoseconds.
 *
 * @param lastCommitAt when the last request was read
 * @param nextCommitAt when the next is due if the client keeps its last interval; empty until there
 *     have been two
 */
public record CommitHistory(OptionalLong lastCommitAt, OptionalLong nextCommitAt) {

  public static final CommitHistory EMPTY =
      new CommitHistory(OptionalLong.empty(), OptionalLong.empty());

  /** Returns the history after another OffsetCommit request. */
  public CommitHistory withCommitAt(long now) {
    return new CommitHistory(
        OptionalLong.of(now),
        lastCommitAt.isPresent()
            ? OptionalLong.of(now + (now - lastCommitAt.getAsLong()))
            : OptionalLong.empty());
  }
}
