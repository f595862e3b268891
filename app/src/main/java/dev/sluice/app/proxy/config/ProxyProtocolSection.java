// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.IpRange;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;

/** The {@code proxyProtocol} of a gateway, or the default for all gateways. */
record ProxyProtocolSection(ConfigNode node, ProxyProtocol mode, ConfigNode trustedSenders) {

  /** Applies this section. The trusted senders default to those at the top level. */
  GatewayConfig applyTo(GatewayConfig gateway, Optional<ProxyProtocolSection> topLevel) {
    if (mode == ProxyProtocol.DISABLED) {
      return gateway;
    }
    var list = node.has("trustedSenders") ? trustedSenders : topLevel.orElse(this).trustedSenders;
    // The schema reports a value of another type.
    if (list.value().isEmpty() && (list.value().isArray() || list.value().isMissingNode())) {
      node.error(
          "requires the addresses of the load balancers, such as { mode: %s, trustedSenders: [ 192.0.2.0/24 ] }"
              .formatted(mode.name().toLowerCase(Locale.ROOT)));
    }
    var senders = new TreeSet<>(Comparator.comparing(IpRange::toString));
    for (var item : list.items()) {
      var text = item.bind(String.class);
      var range = text.flatMap(IpRange::parse);
      range.ifPresent(senders::add);
      if (text.isPresent() && range.isEmpty()) {
        item.reject("an IP address or a CIDR range, such as 192.0.2.0/24");
      }
    }
    if (senders.stream().anyMatch(range -> range.prefixLength() == 0)) {
      list.warning("trusts every sender, so any client can forge its address");
    }
    return gateway.withProxyProtocol(mode, List.copyOf(senders));
  }
}
