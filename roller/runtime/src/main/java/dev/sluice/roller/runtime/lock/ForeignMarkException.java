// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.runtime.RemedyFormat;
import java.io.IOException;
import java.util.List;

/** Thrown when Kafka holds the {@link RollMark} of another journal. */
public final class ForeignMarkException extends IOException {
  private static final long serialVersionUID = 1L;

  ForeignMarkException(String message) {
    super(message);
  }

  /**
   * Creates the refusal.
   *
   * @param ownJournal where the refused run has its journal
   */
  static ForeignMarkException of(RollMark mark, String ownJournal, RemedyFormat remedies) {
    String waive = remedies.describe(new Remedy.Waive(List.of(mark.id())));
    if (mark.rolledBack()) {
      return new ForeignMarkException(
          "%s A run with another journal could try the change on a rolled-back node, which proves nothing, so this one refuses. Correct the change or restore those files first. %s"
              .formatted(mark.describe(), waive));
    }
    String useOwnJournal = "Continue that roll with its own command and journal.";
    if (mark.journal().equals(ownJournal)) {
      useOwnJournal =
          "This run uses that same place, so the journal there was removed, or replaced by an older copy. Put it back if you can.";
    }
    return new ForeignMarkException(
        "%s A run with another journal could spread that failure, so this one refuses. %s If that journal is gone, compare the listeners, settings and data of those nodes with the others yourself. %s"
            .formatted(mark.describe(), useOwnJournal, waive));
  }
}
