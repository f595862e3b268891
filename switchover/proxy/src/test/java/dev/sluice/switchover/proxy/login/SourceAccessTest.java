package dev.sluice.switchover.proxy.login;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.protocol.LoginReport;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceAccessTest {

  private static final String READER = "allow User:alice * READ TOPIC orders";

  private List<String> aclOnlyUsers = List.of("alice");

  @ParameterizedTest
  @CsvSource({
    "allow User:bob * ALL TOPIC *, orders DESCRIBE; orders READ",
    "allow User:* * WRITE TOPIC *, orders DESCRIBE; orders READ; orders WRITE",
    "allow Group:ops * WRITE TOPIC orders, orders DESCRIBE; orders READ; orders WRITE",
    "allow User:alice 10.0.0.1 WRITE TOPIC ord+, orders DESCRIBE; orders READ; orders WRITE",
    "allow User:alice * WRITE TOPIC ord, orders DESCRIBE; orders READ",
    "allow User:alice * ALTER_CONFIGS TOPIC *, orders ALTER_CONFIGS; orders DESCRIBE; orders DESCRIBE_CONFIGS; orders READ",
    "allow User:alice * READ GROUP *, g DESCRIBE; g READ; orders DESCRIBE; orders READ",
    "allow User:alice * ALL TRANSACTIONAL_ID tx, orders DESCRIBE; orders READ; tx DESCRIBE; tx WRITE",
    "deny User:* * READ TOPIC ord+, orders DESCRIBE",
    "deny User:alice * DESCRIBE TOPIC orders, ''",
    "deny User:alice 10.0.0.1 ALL TOPIC *, orders DESCRIBE; orders READ",
    "deny User:bob * ALL TOPIC *, orders DESCRIBE; orders READ"
  })
  void shouldNeedWhatAclsMayAllow(String acl, String expected) {
    assertThat(String.join("; ", needsOfAlice(true, READER, acl))).isEqualTo(expected);
  }

  @Test
  void shouldNeedEverythingForUserThatNoAclAllowsByName() {
    assertThat(needsOfAlice(true))
        .contains("orders WRITE", "orders DELETE", "g READ", "tx WRITE")
        .isEqualTo(
            needsOfAlice(true, "allow User:* * READ TOPIC *", "deny User:alice * ALL GROUP *"));
  }

  @Test
  void shouldNeedResourceWithoutAclUnlessKnownToBeClosed() {
    assertThat(needsOfAlice(false, READER, "allow User:bob * READ GROUP g"))
        .containsExactly("orders DESCRIBE", "orders READ", "tx DESCRIBE", "tx WRITE");
  }

  @Test
  void shouldNeedEverythingForUserWithAclsWhoMayBeSuperUser() {
    aclOnlyUsers = List.of("bob");

    assertThat(needsOfAlice(true, READER)).contains("orders WRITE").isEqualTo(needsOfAlice(true));
  }

  /** A name that ends in {@code +} is a prefix. */
  private List<String> needsOfAlice(boolean deniesByDefault, String... lines) {
    var acls =
        Stream.of(lines)
            .map(line -> line.split(" ", -1))
            .map(
                it ->
                    new LoginReport.Acl(
                        it[4],
                        it[5].replace("+", ""),
                        it[5].endsWith("+"),
                        it[1],
                        it[2],
                        it[3],
                        it[0].equals("allow")))
            .toList();
    var access =
        new SourceAccess(
            new LoginReport.Request(
                List.of("orders"),
                List.of("g"),
                List.of("tx"),
                Map.of(),
                acls,
                deniesByDefault,
                aclOnlyUsers));
    return access.ofUser("alice").stream()
        .flatMap(need -> need.permissions().stream())
        .map(it -> it.name() + " " + it.operation())
        .sorted()
        .toList();
  }
}
