package dev.sluice.proxy;

import dev.sluice.lifecycle.doors.ListenerKey;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The endpoints of all gateways of one generation. Immutable once resolved. */
final class GatewayEndpoints {

  private final List<NodeAddressMapping> gateways;
  private final Map<ListenerKey, GatewayEndpoint> byDoorway = new LinkedHashMap<>();

  private GatewayEndpoints(List<NodeAddressMapping> gateways) {
    this.gateways = gateways;
  }

  /**
   * Resolves the bind addresses of the gateways.
   *
   * @param gateways at least one gateway
   * @return a future on the given executor that may fail with {@link InitializationException}
   */
  static Future<GatewayEndpoints> of(List<NodeAddressMapping> gateways, EventExecutor control) {
    var entrances = new GatewayEndpoints(gateways);
    var all = new PromiseCombiner(control);
    for (var gateway : gateways) {
      all.add((Future<?>) entrances.add(gateway, control));
    }
    Promise<Void> added = control.newPromise();
    all.finish(added);
    Promise<GatewayEndpoints> found = control.newPromise();
    added.addListener(
        done -> {
          if (done.isSuccess()) {
            found.setSuccess(entrances);
          } else {
            found.setFailure(done.cause());
          }
        });
    return found;
  }

  private Future<Void> add(NodeAddressMapping gateway, EventExecutor control) {
    Promise<Void> done = control.newPromise();
    var bindAddress = gateway.bindAddress();
    if (bindAddress.isEmpty()) {
      add(gateway, (InetAddress) null);
      return done.setSuccess(null);
    }
    HostResolver.resolve(bindAddress.get(), control)
        .addListener(
            (Future<List<InetAddress>> resolved) -> {
              if (resolved.isSuccess()) {
                add(gateway, resolved.getNow().getFirst());
                done.setSuccess(null);
              } else {
                done.setFailure(unresolvable(gateway, bindAddress.get()));
              }
            });
    return done;
  }

  private void add(NodeAddressMapping gateway, @Nullable InetAddress address) {
    gateway
        .ports()
        .forEach(
            (port, node) -> {
              // A null address means the wildcard address.
              var at = new InetSocketAddress(address, port);
              var entrance = new GatewayEndpoint(at, gateway.hostNames(), gateway, node);
              byDoorway.put(entrance.doorway(), entrance);
            });
  }

  private static InitializationException unresolvable(
      NodeAddressMapping gateway, String bindAddress) {
    return new InitializationException(
        "bind-failed",
        "expected an address of this machine as bindAddress of "
            + gateway
            + ", found "
            + bindAddress
            + ", which does not resolve; correct it, then try again");
  }

  Collection<GatewayEndpoint> all() {
    return byDoorway.values();
  }

  SortedMap<ListenerKey, String> gatewayNames() {
    var names = new TreeMap<ListenerKey, String>();
    byDoorway.forEach((doorway, entrance) -> names.put(doorway, entrance.gateway().name()));
    return names;
  }

  /**
   * Maps another generation's endpoint to this generation. An endpoint that is no longer configured
   * keeps its node and uses the gateway of the same name, or else the first gateway, so that its
   * clients learn the new addresses.
   */
  GatewayEndpoint inPlaceOf(GatewayEndpoint other) {
    var same = byDoorway.get(other.doorway());
    if (same != null) {
      return same;
    }
    var everywhere = byDoorway.get(other.everywhere());
    if (everywhere != null) {
      return new GatewayEndpoint(
          other.at(), other.names(), everywhere.gateway(), everywhere.node());
    }
    var gateway =
        gateways.stream()
            .filter(each -> each.isNamedAs(other.gateway()))
            .findFirst()
            .orElse(gateways.getFirst());
    return new GatewayEndpoint(other.at(), other.names(), gateway, other.node());
  }
}
