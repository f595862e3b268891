package dev.sluice.architecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;

/** Selects all non-test classes for the architecture rules. */
final class ProductionClasses implements ImportOption {

  static final String ROOT_PACKAGE = "dev.sluice";

  /** Shared by all tests, because an import takes seconds. */
  static final JavaClasses ALL =
      new ClassFileImporter()
          .withImportOption(new ProductionClasses())
          .importPackages(ROOT_PACKAGE);

  @Override
  public boolean includes(Location location) {
    return new DoNotIncludeTests().includes(location)
        && !location.contains("-tests.jar")
        && !location.contains("/jmh_generated/")
        && !location.contains("/dev/sluice/architecture/");
  }
}
