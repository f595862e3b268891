// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IpRangeTest {

  @ParameterizedTest
  @CsvSource({
    "192.0.2.10, 192.0.2.10, true",
    "192.0.2.10, 192.0.2.11, false",
    "192.0.2.0/25, 192.0.2.127, true",
    "192.0.2.0/25, 192.0.2.128, false",
    "192.0.2.9/24, ::ffff:192.0.2.1, true",
    "0.0.0.0/0, 203.0.113.1, true",
    "0.0.0.0/0, ::1, false",
    "::/0, 127.0.0.1, false",
    "::/0, fd00::1, true",
    "::1, ::1, true",
    "::1, 0.0.0.1, false",
    "2001:db8::/32, 2001:db8:ffff::1, true",
    "2001:db8::/32, 2001:db9::, false",
    "fc00::/7, fd00::2, true",
    "fd00::/8, fe80::1, false",
    "fd00::2, fd00::3, false",
  })
  void shouldMatchAddresses(String range, String address, boolean expected) {
    var peer = new InetSocketAddress(InetAddress.ofLiteral(address), 1);

    assertThat(IpRange.parse(range).orElseThrow().contains(peer)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "*",
        "localhost",
        "cafe",
        "10/8",
        "10.1/16",
        "10.0.0.256",
        "10.0.0.0/33",
        "10.0.0.0/",
        "10.0.0.0/-1",
        "::/129",
        "10.0.0.1:80"
      })
  void shouldRejectOtherText(String text) {
    assertThat(IpRange.parse(text)).isEmpty();
  }
}
