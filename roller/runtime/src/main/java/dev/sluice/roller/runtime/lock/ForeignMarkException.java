// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.runtime.RemedyFormat;
import java.io.IOException;
import java.util.List;

/** Thrown when Kafka holds the {@link RollMark} of another journal. */
public final class ForeignMarkException extends IOException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the refusal.
   *
   * @param ownJournal where the refused run has its journal
   */
  ForeignMarkException(RollMark mark, String ownJournal, RemedyFormat remedies) {
    super(
        "%s A run with another journal could spread that failure, so this one refuses. %s If that journal is gone, compare the listeners, settings and data of those nodes with the others yourself. %s"
            .formatted(
                mark.describe(),
                mark.journal().equals(ownJournal)
                    ? "This run uses that same place, so the journal there was removed, or replaced by an older copy. Put it back if you can."
                    : "Continue that roll with its own command and journal.",
                remedies.describe(new Remedy.Waive(List.of(mark.id())))));
  }
}
