package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.TopicPatterns;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The operator's decisions about a move.
 *
 * @param since records before this time are counted instead of compared, unless a group has yet to
 *     read them
 * @param acceptedGaps the topics whose records may get other offsets before a gap
 * @param stoppedTransactionalIds the prefixes of the transactional IDs whose producers are stopped
 * @param acceptedDifferences the names of the {@link Difference}s that do not prevent the move
 * @param aclOnlyUsers the users and token subjects that have only the permissions of their ACLs on
 *     the source, and so are not super users
 */
public record MoveOptions(
    Optional<Instant> since,
    TopicPatterns acceptedGaps,
    List<String> stoppedTransactionalIds,
    List<String> aclOnlyUsers,
    List<String> acceptedDifferences) {}
