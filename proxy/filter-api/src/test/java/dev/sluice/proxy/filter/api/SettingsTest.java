// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SettingsTest {

  private static final Setting<String> NAME =
      Setting.string("name", "Whom to greet.").withValidator(name -> !name.isBlank(), "a name");
  private static final Setting<Duration> TIMEOUT =
      Setting.duration("timeout", "How long to wait.").withDefault(Duration.ofSeconds(1));
  private static final List<Setting<?>> DEFINITIONS = List.of(NAME, TIMEOUT);

  @Test
  void shouldReturnConfiguredValues() {
    var settings =
        Settings.of(DEFINITIONS, Map.of("name", "Ada", "timeout", Duration.ofMinutes(1)));
    assertThat(settings.get(NAME)).isEqualTo("Ada");
    assertThat(settings.get(TIMEOUT)).isEqualTo(Duration.ofMinutes(1));
  }

  @Test
  void shouldReturnDefaultWhenUnset() {
    assertThat(Settings.of(DEFINITIONS, Map.of("name", "Ada")).get(TIMEOUT))
        .isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void shouldRejectMissingRequiredSetting() {
    assertThatThrownBy(() -> Settings.of(DEFINITIONS, Map.of()))
        .hasMessage("Missing required setting 'name'");
  }

  @Test
  void shouldRejectUnknownSetting() {
    assertThatThrownBy(() -> Settings.of(DEFINITIONS, Map.of("name", "Ada", "nmae", "Bob")))
        .hasMessage("Unknown setting 'nmae'. Valid settings: [name, timeout]");
  }

  @Test
  void shouldRejectInvalidValue() {
    assertThatThrownBy(() -> Settings.of(DEFINITIONS, Map.of("name", " ")))
        .hasMessage("Invalid value ' ' for setting 'name': must be a name");
  }

  @Test
  void shouldRejectValueOfWrongType() {
    assertThat(TIMEOUT.findUnmetExpectation("1s")).contains("a duration such as 10s");
  }

  @Test
  void shouldCompareByValueWithoutExposingValues() {
    var settings = Settings.of(DEFINITIONS, Map.of("name", "Ada"));
    assertThat(settings).isEqualTo(Settings.of(DEFINITIONS, Map.of("name", "Ada")));
    assertThat(settings).isNotEqualTo(Settings.of(DEFINITIONS, Map.of("name", "Bob")));
    assertThat(settings.toString()).doesNotContain("Ada");
    assertThat(settings.publicDigest())
        .isEqualTo(Settings.of(DEFINITIONS, Map.of("name", "Ada")).publicDigest())
        .isNotEqualTo(Settings.of(DEFINITIONS, Map.of("name", "Bob")).publicDigest());
  }

  @Test
  void shouldHaveDifferentDigestsWhenListElementsDiffer() {
    List<Setting<?>> definitions = List.of(Setting.stringList("names", "The names."));
    var lists =
        List.of(List.of("a, b"), List.of("a", "b"), List.of("ab"), List.of(""), List.<String>of());

    assertThat(lists)
        .map(names -> Settings.of(definitions, Map.of("names", names)).publicDigest())
        .doesNotHaveDuplicates();
  }

  @Test
  void shouldHaveDifferentDigestsWhenValueResemblesAnotherSetting() {
    List<Setting<?>> definitions =
        List.of(Setting.string("a", "The first."), Setting.string("b", "The second."));

    assertThat(Settings.of(definitions, Map.of("a", "1, b=2", "b", "3")).publicDigest())
        .isNotEqualTo(Settings.of(definitions, Map.of("a", "1", "b", "2, b=3")).publicDigest());
  }

  @Test
  void shouldOmitSecretsFromPublicDigest() {
    List<Setting<?>> definitions =
        List.of(
            Setting.string("apiToken", "Excluded by its name."),
            Setting.string("pin", "Excluded explicitly.").withConfigHash(false).withDefault("1"),
            Setting.string("keyField", "Included explicitly.").withConfigHash(true));
    var base = Settings.of(definitions, Map.of("apiToken", "a", "keyField", "id"));
    var otherSecrets =
        Settings.of(definitions, Map.of("apiToken", "b", "pin", "2", "keyField", "id"));
    var otherField = Settings.of(definitions, Map.of("apiToken", "a", "keyField", "name"));

    assertThat(otherSecrets.publicDigest()).isEqualTo(base.publicDigest());
    assertThat(otherSecrets).isNotEqualTo(base);
    assertThat(otherField.publicDigest()).isNotEqualTo(base.publicDigest());
  }
}
