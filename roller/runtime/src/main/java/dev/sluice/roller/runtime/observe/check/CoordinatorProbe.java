// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.ListTransactionsRequest;
import org.apache.kafka.common.requests.ListTransactionsResponse;

/** Asks a broker whether its group and transaction coordinators have loaded their partitions. */
final class CoordinatorProbe {

  private CoordinatorProbe() {}

  /** Both requests fail while any partition loads. Their filters match nothing, and need no ACL. */
  static boolean hasLoaded(NodeConnection connection) throws IOException {
    var groups =
        new ListGroupsRequest.Builder(new ListGroupsRequestData().setStatesFilter(List.of("Dead")));
    var transactions =
        new ListTransactionsRequest.Builder(
            new ListTransactionsRequestData().setProducerIdFilters(List.of(-1L)));
    if (connection.send(groups, ListGroupsResponse.class).data().errorCode()
        != Errors.NONE.code()) {
      return false;
    }
    var response = connection.send(transactions, ListTransactionsResponse.class);
    return response.data().errorCode() == Errors.NONE.code();
  }
}
