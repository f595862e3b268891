package dev.sluice.audit.ledger;

import java.util.List;

/**
 * The result of checking an audit report against its thresholds.
 *
 * @param breaches the threshold violations; empty if the audit passed
 * @param excused the incidents that were not counted because they occurred during warm-up
 */
public record Verdict(List<String> breaches, List<String> excused) {

  public Verdict {
    breaches = List.copyOf(breaches);
    excused = List.copyOf(excused);
  }

  public boolean passed() {
    return breaches.isEmpty();
  }
}
