// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.nio.file.Path;
import java.util.Properties;

/**
 * The loopback port and credentials of a supervisor.
 *
 * @param port an ephemeral port
 * @param token the secret that authenticates requests
 * @param pid the supervisor's process ID
 */
record SupervisorAddress(int port, String token, long pid) {

  void write(Path file) {
    Properties properties = new Properties();
    properties.setProperty("port", Integer.toString(port));
    properties.setProperty("token", token);
    properties.setProperty("pid", Long.toString(pid));
    PropertiesFile.write(file, properties);
  }

  static SupervisorAddress read(Path file) {
    return new SupervisorAddress(
        Integer.parseInt(PropertiesFile.readRequired(file, "port")),
        PropertiesFile.readRequired(file, "token"),
        Long.parseLong(PropertiesFile.readRequired(file, "pid")));
  }

  @Override
  public String toString() {
    return "SupervisorAddress[port=%d, pid=%d]".formatted(port, pid);
  }
}
