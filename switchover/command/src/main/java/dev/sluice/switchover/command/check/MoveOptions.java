package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.TopicPatterns;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What the operator has accepted.
 *
 * @param since earlier records are only counted, unless a group has yet to read them
 * @param acceptedGaps the topics whose records may get other offsets before a gap
 * @param stoppedTransactionalIds the prefixes of the transactional IDs whose producers are stopped
 * @param acceptedDifferences the names of the {@link Difference}s that do not prevent the move
 * @param aclOnlyUsers the users and token subjects whom the source allows no more than their ACLs
 *     do
 */
public record MoveOptions(
    Optional<Instant> since,
    TopicPatterns acceptedGaps,
    List<String> stoppedTransactionalIds,
    List<String> aclOnlyUsers,
    List<String> acceptedDifferences) {}
