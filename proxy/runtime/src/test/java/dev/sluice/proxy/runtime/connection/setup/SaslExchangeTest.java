// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Base64;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SaslExchangeTest {

  private static final byte[] EMPTY = {};

  @Test
  void shouldUseAuthenticationIdInsteadOfAuthorizationId() {
    assertThat(exchange("PLAIN", "admin\0alice\0secret").login().name()).contains("alice");
    assertThat(exchange("SCRAM-SHA-512", "n,a=admin,n=alice,r=x").login().name()).contains("alice");
    assertThat(exchange("OAUTHBEARER", "n,a=admin,\1auth=Bearer opaque\1\1").login().name())
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          n,,n=a=2Cb=3Dc,r=x                  | a,b=c |
          n,,n==3D2C,r=x                      | =2C   |
          n,,m=x,n=alice,r=x,n=admin          | alice |
          n,,n=alice,r=x,tokenauth=false      | alice |
          n,,n=tokenauth=3Dtrue,r=x           | tokenauth=true |
          n,,n=id,r=x,tokenauth=true          |       | id
          n,,n=id,r=x,other=1,tokenauth=TRUE  |       | id
          """)
  void shouldReadScramName(String message, String name, String tokenId) {
    var login = exchange("SCRAM-SHA-256", message, "c=biws,r=x,n=admin,p=proof").login();
    assertThat(login.name()).isEqualTo(Optional.ofNullable(name));
    assertThat(login.delegationTokenId()).isEqualTo(Optional.ofNullable(tokenId));
  }

  @Test
  void shouldCompleteScramOnlyWithServerSignature() {
    var exchange = exchange("SCRAM-SHA-256", "n,,n=alice,r=x");
    assertThat(exchange.isCompletedBy(bytes("r=xy,s=salt,i=4096"), 0)).isFalse();
    exchange.onToken(bytes("c=biws,r=xy,p=proof"));
    assertThat(exchange.isCompletedBy(bytes("e=invalid-proof"), 0)).isFalse();
    assertThat(exchange.isCompletedBy(bytes("v=signature"), 0)).isTrue();
  }

  @Test
  void shouldNotKeepNameOfRejectedBearerToken() {
    var exchange = exchange("OAUTHBEARER", bearer("{\"sub\":\"admin\"}"));
    assertThat(exchange.isCompletedBy(bytes("{\"status\":\"invalid_token\"}"), 0)).isFalse();
    exchange.onToken(bytes("n,,\1auth=Bearer opaque\1\1"));
    assertThat(exchange.isCompletedBy(EMPTY, 0)).isTrue();
    assertThat(exchange.login().name()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          { "exp" : 1, "sub" : "alice" }                   | alice
          {"act":{"sub":"admin"},"sub":"alice"}            | alice
          {"sub":"alice","aud":["sub","admin"],"x":"sub"}  | alice
          {"x":"\\",\\"sub\\":\\"admin","sub":"alice"}     | alice
          {"s\\u0075b":"\\u00e9\\/\\"\\\\x"}               | é/"\\x
          {"sub":["admin"],"x":"admin"}                    |
          {"sub":1,"x":"admin"}                            |
          {"sub":"admin"                                   |
          ["sub","admin"]                                  |
          """)
  void shouldReadTopLevelSubjectOfJwt(String claims, String subject) {
    assertThat(exchange("OAUTHBEARER", bearer(claims)).login().name())
        .isEqualTo(Optional.ofNullable(subject));
  }

  @Test
  void shouldRejectNameThatIsTooLongToKeep() {
    var name = "a".repeat(1025);

    assertThatThrownBy(() -> exchange("PLAIN", "\0" + name + "\0secret"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> exchange("SCRAM-SHA-256", "n,,n=" + name + ",r=x"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> exchange("OAUTHBEARER", bearer("{\"sub\":\"" + name + "\"}")))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void shouldRejectTokenWithRepeatedField() {
    assertThatThrownBy(() -> exchange("OAUTHBEARER", "n,,\1auth=Bearer a\1auth=Bearer b\1\1"))
        .hasMessage("the SASL token repeats the field 'auth'");
    assertThatThrownBy(() -> exchange("OAUTHBEARER", bearer("{\"sub\":\"a\",\"sub\":\"b\"}")))
        .hasMessage("the SASL token repeats the claim 'sub'");
    assertThatThrownBy(() -> exchange("SCRAM-SHA-256", "n,,n=a,r=x,tokenauth=no,tokenauth=true"))
        .hasMessage("the SASL token repeats the field 'tokenauth'");
  }

  @Test
  void shouldCompleteOtherMechanismsOnlyWhenResponseProvesIt() {
    assertThat(exchange("GSSAPI", "ticket").isCompletedBy(EMPTY, 0)).isFalse();
    assertThat(exchange("GSSAPI", "ticket", "").isCompletedBy(bytes("layers"), 0)).isFalse();
    assertThat(exchange("GSSAPI", "ticket", "", "layer").isCompletedBy(EMPTY, 0)).isTrue();
    assertThat(exchange("CUSTOM", "").isCompletedBy(EMPTY, 0)).isFalse();
    assertThat(exchange("CUSTOM", "token").isCompletedBy(bytes("done"), 1_000)).isTrue();
  }

  private static SaslExchange exchange(String mechanism, String... tokens) {
    var exchange = new SaslExchange(mechanism);
    for (var token : tokens) {
      exchange.onToken(bytes(token));
    }
    return exchange;
  }

  private static String bearer(String claims) {
    var encoded = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes(claims));
    return "n,,\1auth=Bearer e30." + encoded + ".signature\1extension=a,b\1\1";
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
