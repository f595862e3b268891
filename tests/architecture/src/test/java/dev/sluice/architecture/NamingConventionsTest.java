package dev.sluice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaPackage;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Enforces naming conventions and {@code @NullMarked} packages. */
@AnalyzeClasses(packages = ProductionClasses.ROOT_PACKAGE, importOptions = ProductionClasses.class)
class NamingConventionsTest {

  private static final String VAGUE_NAME_PATTERN = ".*(Helper|Helpers|Util|Utils|Impl)|Abstract.*";

  @ArchTest
  static final ArchRule NO_VAGUE_CLASS_NAMES =
      noClasses().should(be(describe("vaguely named", NamingConventionsTest::hasVagueName)));

  @ArchTest
  static final ArchRule HANDLERS_ARE_NETTY_HANDLERS =
      classes()
          .that()
          .haveSimpleNameEndingWith("Handler")
          .should()
          .beAssignableTo("io.netty.channel.ChannelHandler");

  @ArchTest
  static final ArchRule NO_SIMULATED_CLASSES_IN_PRODUCTION =
      noClasses().should().haveNameMatching(".*[.$]Sim[A-Z]\\w*");

  @ArchTest
  static final ArchRule NO_VAGUE_PACKAGE_NAMES =
      noClasses()
          .should()
          .resideInAnyPackage("..util..", "..utils..", "..impl..", "..internal..", "..common..");

  @Test
  void shouldAnnotateEveryPackageWithNullMarked() {
    var unmarked = new TreeSet<String>();
    for (JavaClass javaClass : ProductionClasses.ALL) {
      JavaPackage javaPackage = javaClass.getPackage();
      if (!javaPackage.isAnnotatedWith(NullMarked.class)) {
        unmarked.add(javaPackage.getName());
      }
    }
    assertThat(List.copyOf(unmarked)).as("packages without @NullMarked").isEmpty();
  }

  private static boolean hasVagueName(JavaClass javaClass) {
    return javaClass.getSimpleName().matches(VAGUE_NAME_PATTERN);
  }
}
