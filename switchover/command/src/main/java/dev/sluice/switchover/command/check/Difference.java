package dev.sluice.switchover.command.check;

/**
 * A difference between the clusters that clients can notice. The operator must remove it, or accept
 * it by its name. Anything that would lose records is always a refusal, and cannot be accepted.
 *
 * @param name the entry of {@code acceptDifferences} that accepts it
 * @param effect sentences that say what differs, and what that means for clients
 * @param remedy how to remove it, as a sentence without its period
 */
record Difference(String name, String effect, String remedy) {

  String asRefusal() {
    return "%s %s, or add '%s' to acceptDifferences.".formatted(effect, remedy, name);
  }

  String asWarning() {
    return "Accepted: " + effect;
  }
}
