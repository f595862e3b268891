package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.ProxyInstance;
import dev.sluice.switchover.protocol.LoginReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Decides whether the clients keep their logins, their permissions and the settings that they can
 * notice when they move to the target. Warns of everything that it cannot verify.
 */
public final class AccessCheck {
  private final MoveSnapshot snapshot;
  private final List<String> accepted;
  private final Set<String> refusals = new LinkedHashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<String> logins = new LinkedHashSet<>();

  /**
   * Runs the check. Each instance with {@code switchover.to.logins} first tries these logins on the
   * target.
   */
  public static AccessCheck run(MoveEndpoints endpoints, MoveSnapshot snapshot, MoveOptions options)
      throws IOException, InterruptedException {
    var mapping =
        snapshot.instances().stream()
            .filter(ProxyInstance.Description::mapsLogins)
            .map(ProxyInstance.Description::name)
            .toList();
    if (mapping.isEmpty()) {
      return new AccessCheck(snapshot, Map.of(), options.acceptedDifferences());
    }
    var request =
        toRequest(
            snapshot,
            snapshot.source().clusterSettings().deniesByDefault(),
            options.aclOnlyUsers());
    var reports = new ConcurrentSkipListMap<String, LoginReport>();
    endpoints.onInstances(
        instance ->
            () -> {
              if (mapping.contains(instance.name())) {
                reports.put(instance.name(), ask(instance, request));
              }
              return true;
            });
    return new AccessCheck(snapshot, reports, options.acceptedDifferences());
  }

  static LoginReport.Request toRequest(
      MoveSnapshot snapshot, boolean deniesByDefault, List<String> aclOnlyUsers) {
    var source = snapshot.source();
    var users = new TreeMap<String, List<String>>();
    source
        .scramUsers()
        .orElse(Map.of())
        .forEach(
            (user, mechanisms) ->
                users.put(user, mechanisms.stream().map(ScramMechanism::mechanismName).toList()));
    var prefix = snapshot.scope().prefix();
    var acls = new ArrayList<LoginReport.Acl>();
    for (var acl : source.acls().orElse(Set.of())) {
      var name = acl.pattern().name();
      if (acl.pattern().resourceType() != ResourceType.CLUSTER
          && (name.startsWith(prefix) || prefix.startsWith(name) || name.equals("*"))) {
        acls.add(
            new LoginReport.Acl(
                acl.pattern().resourceType().name(),
                name,
                acl.pattern().patternType() == PatternType.PREFIXED,
                acl.entry().principal(),
                acl.entry().host(),
                acl.entry().operation().name(),
                acl.entry().permissionType() != AclPermissionType.DENY));
      }
    }
    return new LoginReport.Request(
        List.copyOf(source.topology().topics().keySet()),
        List.copyOf(source.groups().keySet()),
        List.copyOf(snapshot.transactions().keySet()),
        users,
        acls,
        deniesByDefault,
        aclOnlyUsers);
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
   * @param reports the result of trying the logins, by instance name
   * @param accepted the names of the differences that only cause a warning
   */
  AccessCheck(MoveSnapshot snapshot, Map<String, LoginReport> reports, List<String> accepted) {
    this.snapshot = snapshot;
    this.accepted = accepted;
    if (snapshot.instances().stream().anyMatch(ProxyInstance.Description::mapsLogins)) {
      checkMapped(reports);
    } else {
      checkPassedThrough();
    }
    if (snapshot.source().scramUsers().isEmpty()) {
      warnings.add("Not verified: the source's SCRAM users, which it does not list.");
    }
  }

  public List<String> refusals() {
    return List.copyOf(refusals);
  }

  List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Returns a line for each login that says how many of the needed permissions it has. */
  List<String> logins() {
    return List.copyOf(logins);
  }

  private void checkMapped(Map<String, LoginReport> reports) {
    var unchanged = new TreeSet<String>();
    var renamed = new TreeSet<String>();
    for (var instance : snapshot.instances()) {
      var report = reports.get(instance.name());
      if (report == null || (report.logins().isEmpty() && report.refusals().isEmpty())) {
        report =
            LoginReport.refused(
                "It has tried no logins. Give all instances the same configuration.");
      }
      report.refusals().forEach(it -> refusals.add("Instance " + instance.name() + ": " + it));
      warnings.addAll(report.warnings());
      for (var login : report.logins()) {
        logins.add(
            "%s has %d of the %d permissions that its clients need."
                .formatted(login.name(), login.granted(), login.needed()));
      }
      report.logins().forEach(it -> (it.samePrincipal() ? unchanged : renamed).add(it.name()));
    }
    // The source has no ACLs to compare for a login whose principal changes with the move. The
    // instances have probed the permissions of such logins instead.
    compareAcls(
        acl -> !unchanged.isEmpty() && AclComparison.isFor(acl, unchanged),
        acl -> !renamed.contains(acl.entry().principal().replaceFirst("^User:", "")));
    renamed.addAll(unchanged);
    compareSettings(renamed);
    warnings.add(
        "Not verified on the target: whether a renamed login may do more than its clients may on the source, and its access to the cluster itself, to groups' settings, and to topics, groups and transactional IDs that do not exist yet.");
  }

  private void checkPassedThrough() {
    var users = new TreeSet<String>();
    snapshot.instances().forEach(instance -> users.addAll(instance.users()));
    var onTarget = snapshot.target().scramUsers();
    for (var user : users) {
      for (var mechanism :
          snapshot.source().scramUsers().orElse(Map.of()).getOrDefault(user, Set.of())) {
        if (onTarget.isEmpty()) {
          refusals.add(
              "User %s is connected, but the target does not list its SCRAM users. Add logins to switchover.to, so that the instances can try them on the target."
                  .formatted(user));
        } else if (!onTarget.get().getOrDefault(user, Set.of()).contains(mechanism)) {
          refusals.add(
              "User %s is connected, but has no %s credential on the target. Create the credential with the same password."
                  .formatted(user, mechanism.mechanismName()));
        }
      }
    }
    compareAcls(_ -> true, _ -> true);
    compareSettings(users);
    if (!users.isEmpty() || !snapshot.source().clusterSettings().allowsEverything()) {
      warnings.add(
          "Not verified on the target: super.users, passwords, and users other than the connected SCRAM users, such as those of PLAIN and OAuth.");
    }
  }

  private void compareAcls(Predicate<AclBinding> mayLose, Predicate<AclBinding> mayGain) {
    var source = snapshot.source().acls();
    var target = snapshot.target().acls();
    if (source.isEmpty() || target.isEmpty()) {
      warnings.add(
          "Not verified: the ACLs, which the %s does not list."
              .formatted(source.isEmpty() ? "source" : "target"));
      return;
    }
    new AclComparison(snapshot.scope())
        .compare(source.get(), target.get(), mayLose, mayGain)
        .forEach(this::add);
  }

  private void compareSettings(Set<String> users) {
    var comparison = new SettingsComparison(snapshot, users);
    comparison.differences().forEach(this::add);
    warnings.addAll(comparison.warnings());
  }

  private void add(Difference difference) {
    if (accepted.contains(difference.name())) {
      warnings.add(difference.asWarning());
    } else {
      refusals.add(difference.asRefusal());
    }
  }
}
