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
import org.apache.kafka.common.requests.RequestHeader;

/** A fault that the relay injects into requests. Use one instance per connection. */
interface Fault {

  /** The number of Produce requests per injected fault. */
  int EVERY = 50;

  /** Handles a request and returns whether a fault was injected. */
  boolean on(byte[] frame, Wire wire) throws IOException, InterruptedException;

  record None() implements Fault {
    @Override
    public boolean on(byte[] frame, Wire wire) throws IOException {
      wire.forward(frame);
      return false;
    }
  }

  /** Injects a fault at a fixed interval of Produce requests. */
  abstract class Now implements Fault {
    private int produced;

    @Override
    public final boolean on(byte[] frame, Wire wire) throws IOException, InterruptedException {
      boolean now = Wire.isProduce(frame) && ++produced % EVERY == 0;
      if (now) {
        wrong(frame, wire);
      } else {
        wire.forward(frame);
      }
      return now;
    }

    abstract void wrong(byte[] frame, Wire wire) throws IOException, InterruptedException;
  }

  /** Acknowledges records without forwarding them. */
  final class Loses extends Now {
    @Override
    void wrong(byte[] frame, Wire wire) throws IOException {
      ByteBuffer body = ByteBuffer.wrap(frame);
      RequestHeader header = RequestHeader.parse(body);
      var request = new ProduceRequestData(new ByteBufferAccessor(body), header.apiVersion());
      var answer = new ProduceResponseData();
      for (var topic : request.topicData()) {
        var partitions = new ArrayList<PartitionProduceResponse>();
        for (var partition : topic.partitionData()) {
          partitions.add(
              new PartitionProduceResponse().setIndex(partition.index()).setBaseOffset(0));
        }
        answer
            .responses()
            .add(
                new TopicProduceResponse()
                    .setName(topic.name())
                    .setTopicId(topic.topicId())
                    .setPartitionResponses(partitions));
      }
      wire.answer(Wire.response(header, answer));
    }
  }

  /** Forwards a request twice and discards the second response. */
  final class Duplicates extends Now {
    private int correlationId = -2;

    @Override
    void wrong(byte[] frame, Wire wire) throws IOException {
      wire.forward(frame);
      wire.forwardUnanswered(Wire.withCorrelationId(frame, correlationId--));
    }
  }

  /** Swaps two consecutive Produce requests and their correlation IDs. */
  final class Reorders implements Fault {
    private byte[] held = new byte[0];
    private int produced;

    @Override
    public boolean on(byte[] frame, Wire wire) throws IOException {
      if (held.length > 0 && Wire.isProduce(frame)) {
        int first = Wire.header(held).correlationId();
        int second = Wire.header(frame).correlationId();
        wire.forward(Wire.withCorrelationId(frame, first));
        wire.forward(Wire.withCorrelationId(held, second));
        held = new byte[0];
        return true;
      }
      if (Wire.isProduce(frame) && ++produced % EVERY == 0) {
        held = frame;
      } else {
        wire.forward(frame);
      }
      return false;
    }
  }

  /** Pauses reading. */
  final class Stalls extends Now {
    static final Duration STALL = Duration.ofMillis(1500);

    @Override
    void wrong(byte[] frame, Wire wire) throws IOException, InterruptedException {
      Thread.sleep(STALL);
      wire.forward(frame);
    }
  }

  /** Closes the connection with a request in flight. */
  final class Breaks extends Now {
    @Override
    void wrong(byte[] frame, Wire wire) {
      wire.close();
    }
  }
}
