// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import dev.sluice.app.http.Json;
import dev.sluice.roller.planner.model.Outage;
import java.util.List;

/** An outage that stopping nodes causes because there are too few replicas or voters. */
public record OutageJson(String type, String message, int partitionCount, List<String> partitions) {

  static OutageJson of(Outage outage) {
    return new OutageJson(
        Json.label(outage.type()), outage.message(), outage.partitionCount(), outage.partitions());
  }
}
