// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

/**
 * A Kafka node that runs as a systemd unit on one of the {@link TestHosts}.
 *
 * @param hostNumber 1 for the host {@code kafka-1}, and so on
 * @param roles the value of {@code process.roles}
 */
record HostNode(int id, int hostNumber, String roles, String unit, UnitKind kind) {

  static HostNode combined(int id, UnitKind kind) {
    return new HostNode(id, id, "broker,controller", "kafka", kind);
  }

  static HostNode broker(int id, UnitKind kind) {
    return new HostNode(id, id, "broker", "kafka", kind);
  }

  static HostNode controller(int id, int hostNumber, UnitKind kind) {
    return new HostNode(id, hostNumber, "controller", "kafka-controller", kind);
  }

  boolean isBroker() {
    return roles.contains("broker");
  }

  boolean isController() {
    return roles.contains("controller");
  }

  String hostName() {
    return "kafka-" + hostNumber;
  }

  /** Returns the address of the plaintext listener, which needs no name resolution. */
  String internalAddress() {
    return "10.77.0.1" + hostNumber + ":9094";
  }

  String propertiesFile() {
    return "/etc/" + unit + "/server.properties";
  }
}
