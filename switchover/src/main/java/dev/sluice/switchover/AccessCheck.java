package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.LoginReport;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.resource.PatternType;

/** Decides whether the clients can log in and work on the target, and says what is not verified. */
final class AccessCheck {
  private final Situation situation;
  private final Set<String> refusals = new LinkedHashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<String> logins = new LinkedHashSet<>();

  /** Makes every instance that maps logins try them on the target. */
  static AccessCheck run(SwitchoverParties parties, Situation situation)
      throws IOException, InterruptedException {
    var users = new TreeMap<String, List<String>>();
    situation
        .source()
        .scramUsers()
        .orElse(Map.of())
        .forEach(
            (user, mechanisms) ->
                users.put(user, mechanisms.stream().map(ScramMechanism::mechanismName).toList()));
    var request =
        new LoginReport.Request(
            List.copyOf(situation.source().topology().topics().keySet()), users);
    var mapping =
        situation.instances().stream()
            .filter(ProxyInstance.Description::mapsLogins)
            .map(ProxyInstance.Description::name)
            .toList();
    var reports = new ConcurrentSkipListMap<String, LoginReport>();
    parties.onInstances(
        instance ->
            () -> {
              if (mapping.contains(instance.name())) {
                reports.put(instance.name(), ask(instance, request));
              }
              return true;
            });
    return new AccessCheck(situation, reports);
  }

  private static LoginReport ask(ProxyInstance instance, LoginReport.Request request)
      throws InterruptedException {
    try {
      return instance.checkLogins(request);
    } catch (IOException e) {
      return LoginReport.refused("Cannot try the logins. " + e.getMessage());
    }
  }

  /**
   * Decides without I/O.
   *
   * @param reports by instance
   */
  AccessCheck(Situation situation, Map<String, LoginReport> reports) {
    this.situation = situation;
    if (situation.instances().stream().anyMatch(ProxyInstance.Description::mapsLogins)) {
      checkMapped(reports);
    } else {
      checkPassedThrough();
    }
    if (situation.source().scramUsers().isEmpty()) {
      warnings.add("Not verified: the source's SCRAM users, which it does not list.");
    }
  }

  List<String> refusals() {
    return List.copyOf(refusals);
  }

  List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Returns what each login may do on the target. */
  List<String> logins() {
    return List.copyOf(logins);
  }

  private void checkMapped(Map<String, LoginReport> reports) {
    var unchanged = new TreeSet<String>();
    for (var instance : situation.instances()) {
      var report = reports.get(instance.name());
      if (report == null || (report.logins().isEmpty() && report.refusals().isEmpty())) {
        report =
            LoginReport.refused(
                "It has tried no logins. Give all instances the same configuration.");
      }
      report.refusals().forEach(it -> refusals.add("Instance " + instance.name() + ": " + it));
      warnings.addAll(report.warnings());
      if (report.trialMs() > CutoverState.FENCE_LIMIT.toMillis() / 3) {
        warnings.add(
            "Instance %s took %d ms to try the logins. An attempt repeats that, and aborts unless it can also pause the clients and stop the mirror within %ds."
                .formatted(
                    instance.name(), report.trialMs(), CutoverState.FENCE_LIMIT.toSeconds()));
      }
      report.logins().forEach(this::checkOperations);
      report.logins().stream()
          .filter(LoginReport.Login::samePrincipal)
          .forEach(it -> unchanged.add(it.name()));
    }
    if (!unchanged.isEmpty()) {
      compareAcls(unchanged, acl -> isFor(acl, unchanged));
    }
    warnings.add(
        "Not verified on the target: quotas, and that a login with a new name may use the topics, groups and transactional IDs that its clients need.");
  }

  private void checkOperations(LoginReport.Login login) {
    if (login.operations().isEmpty()) {
      (login.inUse() ? refusals : warnings)
          .add(
              "Login %s may do nothing with the topics that move. Grant it access on the target."
                  .formatted(login.name()));
    } else if (login.operations().containsKey("UNKNOWN")) {
      warnings.add(
          "Not verified: what login %s may do, which the target does not report."
              .formatted(login.name()));
    } else {
      var counts = new TreeMap<>(Map.of("READ", 0, "WRITE", 0));
      counts.putAll(login.operations());
      logins.add(
          "%s may %s of the %d topics on the target."
              .formatted(
                  login.name(),
                  counts.entrySet().stream()
                      .map(it -> it.getKey() + " " + it.getValue())
                      .collect(Collectors.joining(", ")),
                  situation.source().topology().topics().size()));
    }
  }

  private void checkPassedThrough() {
    var users = new TreeSet<String>();
    situation.instances().forEach(instance -> users.addAll(instance.users()));
    var onTarget = situation.target().scramUsers();
    for (var user : users) {
      for (var mechanism :
          situation.source().scramUsers().orElse(Map.of()).getOrDefault(user, Set.of())) {
        if (onTarget.isEmpty()) {
          refusals.add(
              "User %s is connected, but the target does not list its SCRAM users. Add logins to switchover.to, which can be tried."
                  .formatted(user));
        } else if (!onTarget.get().getOrDefault(user, Set.of()).contains(mechanism)) {
          refusals.add(
              "User %s is connected, but has no %s credential on the target. Create it with the same password."
                  .formatted(user, mechanism.mechanismName()));
        }
      }
    }
    compareAcls(users, _ -> true);
    warnings.add(
        "Not verified on the target: passwords, users other than the connected SCRAM users (such as those of PLAIN and OAuth), and quotas.");
  }

  private void compareAcls(Set<String> users, Predicate<AclBinding> selected) {
    var source = situation.source().acls();
    var target = situation.target().acls();
    if (source.isEmpty() || target.isEmpty()) {
      warnings.add(
          "Not verified: the ACLs, which the %s does not list."
              .formatted(source.isEmpty() ? "source" : "target"));
      return;
    }
    source.get().stream()
        .filter(
            acl ->
                selected.test(acl)
                    && applies(acl, situation.scope(), users)
                    && !target.get().contains(acl))
        .sorted(Comparator.comparing(AclBinding::toString))
        .forEach(
            acl ->
                refusals.add(
                    "The target lacks the ACL %s %s for %s from host %s on %s %s %s. Create it there."
                        .formatted(
                            acl.entry().permissionType(),
                            acl.entry().operation(),
                            acl.entry().principal(),
                            acl.entry().host(),
                            acl.pattern().patternType(),
                            acl.pattern().resourceType(),
                            acl.pattern().name())));
  }

  /** The ACLs of the cluster itself are also those of its brokers and operators. */
  private static boolean applies(AclBinding acl, MoveScope scope, Set<String> users) {
    var name = acl.pattern().name();
    return switch (acl.pattern().resourceType()) {
      case TOPIC, GROUP, TRANSACTIONAL_ID ->
          scope.covers(name)
              || (acl.pattern().patternType() == PatternType.PREFIXED
                  ? scope.prefix().startsWith(name)
                  : name.equals("*"));
      default -> isFor(acl, users);
    };
  }

  private static boolean isFor(AclBinding acl, Set<String> users) {
    return users.contains(acl.entry().principal().replaceFirst("^User:", ""))
        || acl.entry().principal().equals("User:*");
  }
}
