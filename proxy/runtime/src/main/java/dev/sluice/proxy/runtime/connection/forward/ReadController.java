// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import io.netty.channel.Channel;
import java.util.EnumSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies backpressure. This is the only class that sets {@code autoRead} on the client and broker
 * channels of a connection.
 *
 * <p>Request parsing always resumes in a new event loop task. Pauses end inside write listeners,
 * which must not reenter the parser.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class ReadController {

  /** A reason to suspend reads from the client. */
  public enum PauseReason {
    CONNECTING,
    UPSTREAM_UNWRITABLE,
    /** The in-flight limit is reached, or a route check needs earlier requests to complete. */
    AWAITING_RESPONSES,
    FILTERING
  }

  private final ConnectionState state;
  private final ConnectionTimeouts timeouts;
  private final ConnectionMemory memory;
  private final Runnable onResumed;
  private final Runnable onResponsesResumed;
  private final EnumSet<PauseReason> pauses = EnumSet.noneOf(PauseReason.class);
  private boolean resumeScheduled;
  private boolean stoppedAtFrameBoundary;

  private boolean withinRequest;
  private boolean filteringResponse;
  private @Nullable Channel brokerChannel;
  private BooleanSupplier filterRequestPending = () -> false;

  /**
   * Creates a controller without pauses.
   *
   * @param onResumed parses the requests that were buffered during a pause
   * @param onResponsesResumed parses the responses that waited for a filter
   */
  ReadController(
      ConnectionState state,
      ConnectionTimeouts timeouts,
      ConnectionMemory memory,
      Runnable onResumed,
      Runnable onResponsesResumed) {
    this.onResponsesResumed = onResponsesResumed;
    this.state = state;
    this.timeouts = timeouts;
    this.memory = memory;
    this.onResumed = onResumed;
  }

  public void pause(PauseReason reason) {
    pauses.add(reason);
    updateClientReads();
  }

  void resume(PauseReason reason) {
    if (pauses.remove(reason)) {
      scheduleResume();
    }
  }

  /** Parses the buffered requests in a new task. */
  void scheduleResume() {
    if (!resumeScheduled && !state.isClosing()) {
      resumeScheduled = true;
      state
          .eventLoop()
          .execute(
              () -> {
                resumeScheduled = false;
                onResumed.run();
              });
    }
  }

  /** Returns whether buffered requests are about to be parsed. */
  boolean isResumeScheduled() {
    return resumeScheduled;
  }

  /** Stops reading from the client once the current request has been read to its end. */
  public void stopAtFrameBoundary() {

    stoppedAtFrameBoundary = true;
    updateClientReads();
  }

  boolean isStoppedAtFrameBoundary() {
    return stoppedAtFrameBoundary;
  }

  /** Undoes {@link #stopAtFrameBoundary}. */
  public void cancelStop() {
    if (stoppedAtFrameBoundary) {
      stoppedAtFrameBoundary = false;
      scheduleResume();
    }
  }

  /** Continues with the responses behind one that a filter has just completed. */
  void resumeResponses() {
    onResponsesResumed.run();
  }

  /** Records whether a request has been read only in part. Takes effect on the next update. */
  void setWithinRequest(boolean withinRequest) {
    this.withinRequest = withinRequest;
  }

  void updateClientReads() {
    // A closing channel is read until EOF, because unread bytes would turn the close into a reset.
    boolean enabled =
        state.isClosing()
            || (pauses.isEmpty()
                && !resumeScheduled
                && !memory.requests().isWaiting()
                && (!stoppedAtFrameBoundary || withinRequest));
    if (enabled != isReadingClient()) {
      if (enabled) {
        timeouts.onClientReadResumed();
      }
      state.clientChannel().config().setAutoRead(enabled);
    }
  }

  boolean isReadingClient() {
    return state.clientChannel().config().isAutoRead();
  }

  /**
   * Takes control of a new broker channel.
   *
   * @param filterRequestPending whether a filter is waiting for a response on this channel
   */
  void attachBroker(Channel channel, BooleanSupplier filterRequestPending) {
    this.brokerChannel = channel;
    this.filterRequestPending = filterRequestPending;
    timeouts.onBrokerReplaced();
    updateBrokerReads();
  }

  /** Gives up the broker channel, which is then read until EOF, and clears its backpressure. */
  void detachBroker() {
    forceBrokerReads();
    brokerChannel = null;
    pauses.remove(PauseReason.UPSTREAM_UNWRITABLE);
    updateClientReads();
  }

  /** Reads from the broker until the next update, even if the client is not writable. */
  public void forceBrokerReads() {
    if (brokerChannel != null) {
      brokerChannel.config().setAutoRead(true);
    }
  }

  /** Records whether later responses must wait for a filter. Takes effect on the next update. */
  void setFilteringResponse(boolean filteringResponse) {
    this.filteringResponse = filteringResponse;
  }

  boolean isFilteringResponse() {
    return filteringResponse;
  }

  /** Returns whether the next response must wait for a filter or for memory. */
  boolean areResponsesBlocked() {
    return filteringResponse || memory.responses().isWaiting();
  }

  /** Returns whether pausing reads from the broker could leave a filter waiting forever. */
  boolean needsReadAhead() {
    return filterRequestPending.getAsBoolean()
        && (filteringResponse || !state.clientChannel().isOpen());
  }

  /**
   * Returns whether the broker's responses have somewhere to go. After the client has closed, they
   * are discarded, because the proxy may hold that client's last requests until they arrive.
   */
  private boolean canPassResponses() {
    return state.clientChannel().isWritable() || !state.clientChannel().isOpen();
  }

  void updateBrokerReads() {
    boolean enabled =
        state.isClosing() || (canPassResponses() && !areResponsesBlocked()) || needsReadAhead();
    if (brokerChannel != null && enabled != isReadingBroker()) {
      if (enabled) {
        timeouts.onBrokerReadResumed();
      }
      brokerChannel.config().setAutoRead(enabled);
    }
  }

  boolean isReadingBroker() {
    return brokerChannel != null && brokerChannel.config().isAutoRead();
  }
}
