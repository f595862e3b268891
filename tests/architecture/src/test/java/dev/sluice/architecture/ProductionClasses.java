// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;

/** Selects all non-test classes. ArchUnit imports them once for all tests that use this option. */
final class ProductionClasses implements ImportOption {

  static final String ROOT_PACKAGE = "dev.sluice";

  @Override
  public boolean includes(Location location) {
    return new DoNotIncludeTests().includes(location)
        && !location.contains("-tests.jar")
        && !location.contains("/jmh_generated/")
        && !location.contains("/dev/sluice/architecture/");
  }
}
