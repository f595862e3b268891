// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;

/** A fault that the relay injects into requests. Use one instance per connection. */
interface RelayFault {

  /** The number of Produce requests per injected fault. */
  int INTERVAL = 50;

  /** Handles a request and returns whether a fault was injected. */
  boolean onRequest(byte[] frame, FaultRelayConnection connection)
      throws IOException, InterruptedException;

  record None() implements RelayFault {
    @Override
    public boolean onRequest(byte[] frame, FaultRelayConnection connection) throws IOException {
      connection.forward(frame);
      return false;
    }
  }

  /** Injects a fault at a fixed interval of Produce requests. */
  abstract class Periodic implements RelayFault {
    private int produceCount;

    @Override
    public final boolean onRequest(byte[] frame, FaultRelayConnection connection)
        throws IOException, InterruptedException {
      boolean due = FaultRelayConnection.isProduce(frame) && ++produceCount % INTERVAL == 0;
      if (due) {
        inject(frame, connection);
      } else {
        connection.forward(frame);
      }
      return due;
    }

    abstract void inject(byte[] frame, FaultRelayConnection connection)
        throws IOException, InterruptedException;
  }

  /** Acknowledges records without forwarding them. */
  final class Drop extends Periodic {
    @Override
    void inject(byte[] frame, FaultRelayConnection connection) throws IOException {
      respond(frame, connection, Errors.NONE);
    }

    static void respond(byte[] frame, FaultRelayConnection connection, Errors error)
        throws IOException {
      ByteBuffer body = ByteBuffer.wrap(frame);
      RequestHeader header = RequestHeader.parse(body);
      var request = new ProduceRequestData(new ByteBufferAccessor(body), header.apiVersion());
      var response = new ProduceResponseData();
      for (var topic : request.topicData()) {
        var partitions = new ArrayList<PartitionProduceResponse>();
        for (var partition : topic.partitionData()) {
          partitions.add(
              new PartitionProduceResponse()
                  .setIndex(partition.index())
                  .setBaseOffset(0)
                  .setErrorCode(error.code()));
        }
        response
            .responses()
            .add(
                new TopicProduceResponse()
                    .setName(topic.name())
                    .setTopicId(topic.topicId())
                    .setPartitionResponses(partitions));
      }
      connection.respond(FaultRelayConnection.response(header, response));
    }
  }

  /** Forwards a request twice and discards the second response. */
  final class Duplicate extends Periodic {
    private int correlationId = -2;

    @Override
    void inject(byte[] frame, FaultRelayConnection connection) throws IOException {
      connection.forward(frame);
      connection.forwardAndDiscardResponse(
          FaultRelayConnection.withCorrelationId(frame, correlationId--));
    }
  }

  /** Swaps two consecutive Produce requests and their correlation IDs. */
  final class Reorder implements RelayFault {
    private byte[] delayedFrame = new byte[0];
    private int produceCount;

    @Override
    public boolean onRequest(byte[] frame, FaultRelayConnection connection) throws IOException {
      if (delayedFrame.length > 0 && FaultRelayConnection.isProduce(frame)) {
        int first = FaultRelayConnection.header(delayedFrame).correlationId();
        int second = FaultRelayConnection.header(frame).correlationId();
        connection.forward(FaultRelayConnection.withCorrelationId(frame, first));
        connection.forward(FaultRelayConnection.withCorrelationId(delayedFrame, second));
        delayedFrame = new byte[0];
        return true;
      }
      if (FaultRelayConnection.isProduce(frame) && ++produceCount % INTERVAL == 0) {
        delayedFrame = frame;
      } else {
        connection.forward(frame);
      }
      return false;
    }
  }

  /** Pauses reading. */
  final class Stall extends Periodic {
    static final Duration DURATION = Duration.ofMillis(1500);

    @Override
    void inject(byte[] frame, FaultRelayConnection connection)
        throws IOException, InterruptedException {
      Thread.sleep(DURATION);
      connection.forward(frame);
    }
  }

  /** Closes the connection with a request in flight. */
  final class Disconnect extends Periodic {
    @Override
    void inject(byte[] frame, FaultRelayConnection connection) {
      connection.close();
    }
  }
}
