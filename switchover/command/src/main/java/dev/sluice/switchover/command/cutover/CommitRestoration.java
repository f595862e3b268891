package dev.sluice.switchover.command.cutover;

import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.io.IOException;
import java.nio.file.Files;

/**
 * Replaces a control log that was deleted after an attempt had claimed the source.
 *
 * <p>Nothing shows any more whether that attempt was committed, so the source must not be reopened.
 * But the claim says that the copy was verified behind the fence. As long as that fence stands, the
 * move can therefore be completed, with the map from the attempt's file.
 */
public final class CommitRestoration {

  private CommitRestoration() {}

  /**
   * Restores the control log, and returns whether it did. Does nothing unless the control log is
   * missing, the source is claimed, and the attempt's file exists.
   */
  public static boolean run(MoveEndpoints endpoints, MoveScope scope, SwitchoverOperator operator)
      throws IOException, InterruptedException {
    var controlLog = ControlTopic.controlLog(endpoints.target(), scope);
    if (controlLog.read().state() != ControlLog.State.EMPTY) {
      return false;
    }
    var claim = ControlTopic.fenceLog(endpoints.source(), scope.prefix()).read();
    var file = endpoints.files().attemptFile(claim.attempt());
    if (claim.state() != FenceLog.State.CLAIMED || !Files.exists(file)) {
      return false;
    }
    var record =
        ControlRecord.parse(Files.readString(file))
            .filter(it -> it.attempt().equals(claim.attempt()));
    var restored = ControlLog.empty("").apply(record.map(ControlRecord::format).orElse(""));
    if (!restored.isCommitted()) {
      throw new IOException(file + " is not the file that the attempt wrote.");
    }
    var plan = SwitchoverPlan.parse(restored.plan());
    var clientMap = plan.clientMap();
    var map = clientMap.map();
    if (!clientMap.previousId().equals(scope.previousMap())) {
      return false;
    }
    var source = endpoints.source().topology(map.sourceClusterId()).only(scope::moves);
    var settings = endpoints.source().settings(source.topics().keySet());
    var target = endpoints.target().topology(map.targetClusterId());
    for (var topic : settings.entrySet()) {
      var name = topic.getKey();
      var fenced = plan.fenced().topics().get(name);
      var mapped = map.topics().get(name);
      if (fenced == null
          || mapped == null
          || !source.has(name, fenced.id())
          || !topic.getValue().isFenced()
          || !target.has(name, mapped.targetId().toString())) {
        throw new IOException(
            "Cannot restore the control log: topic %s is not fenced on the source, or its copy has been deleted, so the target may lack its records. If the clients do not need those records, add the topic to excludedTopics."
                .formatted(name));
      }
    }
    operator.inform("Restoring the deleted control log from " + file);
    var _ = controlLog.create();
    var _ = controlLog.append(record.orElseThrow());
    return true;
  }
}
