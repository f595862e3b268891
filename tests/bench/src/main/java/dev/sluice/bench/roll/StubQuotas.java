// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;

/**
 * The client quotas of a {@link StubCluster}, in which a roller keeps its lock and its mark. Each
 * entity has one value, because the roller sets no more. Thread-safe.
 */
final class StubQuotas {

  private final Map<List<EntityData>, ValueData> quotas = new HashMap<>();

  synchronized DescribeClientQuotasResponseData describe(DescribeClientQuotasRequestData request) {
    var response = new DescribeClientQuotasResponseData();
    quotas.forEach(
        (entity, value) -> {
          if (request.components().stream().allMatch(component -> matches(component, entity))) {
            response.entries().add(new EntryData().setEntity(entity).setValues(List.of(value)));
          }
        });
    return response;
  }

  private static boolean matches(ComponentData component, List<EntityData> entity) {
    for (var part : entity) {
      if (part.entityType().equals(component.entityType())) {
        return component.match() == null || component.match().equals(part.entityName());
      }
    }
    return false;
  }

  synchronized AlterClientQuotasResponseData alter(AlterClientQuotasRequestData request) {
    var response = new AlterClientQuotasResponseData();
    for (var entry : request.entries()) {
      var entity =
          entry.entity().stream()
              .map(
                  part ->
                      new EntityData()
                          .setEntityType(part.entityType())
                          .setEntityName(part.entityName()))
              .toList();
      var operation = entry.ops().getFirst();
      if (operation.remove()) {
        quotas.remove(entity);
      } else {
        quotas.put(entity, new ValueData().setKey(operation.key()).setValue(operation.value()));
      }
      var result = new AlterClientQuotasResponseData.EntryData();
      for (var part : entity) {
        var altered = new AlterClientQuotasResponseData.EntityData();
        result
            .entity()
            .add(altered.setEntityType(part.entityType()).setEntityName(part.entityName()));
      }
      response.entries().add(result);
    }
    return response;
  }
}
