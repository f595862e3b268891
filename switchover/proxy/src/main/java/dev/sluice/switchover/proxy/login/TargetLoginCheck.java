package dev.sluice.switchover.proxy.login;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.filter.ClientIdentity;
import dev.sluice.proxy.cluster.DryRun;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.IdentitySource;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.ConnectionInfo;
import dev.sluice.proxy.login.BrokerLogin;
import dev.sluice.proxy.login.ScramVerifier;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.AccessProbes;
import dev.sluice.proxy.upstream.Permission;
import dev.sluice.proxy.upstream.PermissionProbe;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.proxy.config.SwitchoverTarget;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds the clients of a switchover's source that, with the target's logins, would be refused or
 * would have fewer permissions than on the source. The probes run one at a time, because managed
 * services limit the rate of new connections.
 *
 * <p>Use an instance once, and only on its event loop.
 */
public final class TargetLoginCheck {
  private record Credential(String user, String mechanism) {}

  private final Generation source;
  private final Generation target;
  private final EventLoop loop;
  private final Set<ClientPrincipal> connected = new HashSet<>();
  private final Set<Credential> credentialsInUse = new HashSet<>();
  private final Set<String> refusals = new TreeSet<>();
  private final Set<String> lockedOut = new TreeSet<>();
  private final Set<String> unverified = new TreeSet<>();
  private final List<LoginReport.Login> logins = new ArrayList<>();
  private final Set<String> judgedByAcls = new TreeSet<>();
  private final Map<Optional<BrokerLogin>, Future<Set<Permission>>> sourceProbes = new HashMap<>();
  private Future<Boolean> probes;

  /**
   * Prepares a temporary generation for the target, which tries its logins, and checks the clients
   * against that generation. Call on the control thread.
   *
   * @return a stage that never fails, because an error is reported as a refusal
   */
  public static CompletionStage<LoginReport> run(
      VirtualCluster cluster,
      Generation source,
      VirtualClusterConfig target,
      LoginReport.Request request,
      ProxyContext proxy) {
    if (target.logins().isEmpty()) {
      return completedFuture(
          LoginReport.refused(
              "The clients would lose their broker logins. Add logins to switchover.to, and reload."));
    }
    var control = proxy.controlExecutor();
    var report =
        NettyFutures.then(
            new DryRun(cluster, proxy).rehearse(target),
            control,
            generation -> {
              var loop = proxy.workerGroup().next();
              var clients =
                  cluster.generations().connections().map(TargetLoginCheck::describe).toList();
              var check =
                  NettyFutures.then(
                      NettyFutures.allDone(clients, control),
                      loop,
                      _ ->
                          new TargetLoginCheck(source, generation, loop)
                              .run(request, clients.stream().flatMap(Future::getNow).toList()));
              NettyFutures.whenDone(check, control, generation::release);
              return check;
            });
    return NettyFutures.toStage(report)
        .exceptionally(
            e ->
                LoginReport.refused(
                    "The check of switchover.to.logins has failed: "
                        + SwitchoverTarget.withOwnKeys(String.valueOf(e.getMessage()))));
  }

  private static Future<Stream<ConnectionInfo>> describe(ClientConnection connection) {
    return connection
        .eventLoop()
        .submit(
            () -> connection.hasShownIdentity() ? Stream.of(connection.info()) : Stream.empty());
  }

  /** Creates a check of a target whose logins have passed their trial. */
  public TargetLoginCheck(Generation source, Generation target, EventLoop loop) {
    this.source = source;
    this.target = target;
    this.loop = loop;
    this.probes = loop.newSucceededFuture(true);
  }

  private Future<LoginReport> run(LoginReport.Request request, List<ConnectionInfo> clients) {
    for (var gateway : target.config().gateways()) {
      clients.stream()
          .filter(it -> it.gateway().equals(gateway.name()))
          .forEach(it -> checkClient(it, gateway));
    }
    source
        .config()
        .mappedClients()
        .filter(it -> target.logins().loginOf(it).isEmpty() && !connected.contains(it))
        .forEach(it -> lockedOut.add(it.toString()));
    if (source.config().logins().isEmpty()) {
      checkPasswords(request.scramUsers());
    }
    var access = NettyFutures.runBlocking("source-acls", loop, () -> new SourceAccess(request));
    for (var login : target.logins().all()) {
      enqueue(() -> NettyFutures.then(access, loop, it -> checkAccess(login, it)));
    }
    return NettyFutures.map(
        probes, loop, _ -> new LoginReport(List.copyOf(refusals), warnings(), logins));
  }

  private void enqueue(Supplier<Future<Boolean>> probe) {
    probes = NettyFutures.then(probes, loop, _ -> probe.get());
  }

  private void checkClient(ConnectionInfo client, GatewayConfig gateway) {
    var who = client.identity().principal().orElse("with ID '" + client.clientId() + "'");
    findProblem(client.identity(), gateway)
        .ifPresent(
            problem ->
                refusals.add(
                    "Client %s is connected to gateway %s, but would be refused after the move: %s."
                        .formatted(who, gateway.name(), problem)));
  }

  /** Returns why the target would refuse a connected client, if it would. */
  public Optional<String> findProblem(ClientIdentity client, GatewayConfig gateway) {
    var expected = target.config().identitySource(gateway);
    if (client.sasl().isPresent() != (expected == IdentitySource.SASL)) {
      return Optional.of(
          "the gateway will %s SASL. Check authentication and switchover.to.logins"
              .formatted(client.sasl().isPresent() ? "not accept" : "require"));
    }
    if (client.sasl().isEmpty()) {
      return findUnmapped(
          expected == IdentitySource.CERTIFICATE
              ? ClientPrincipal.certificate(client.certificateSubject().orElse(""))
              : ClientPrincipal.ANONYMOUS);
    }
    var mechanism = client.sasl().get().mechanism();
    var offered = target.logins().mechanisms(gateway.tls().isPresent());
    if (!offered.contains(mechanism)) {
      return Optional.of(
          "it uses %s, and the gateway will offer only %s%s"
              .formatted(
                  mechanism,
                  offered,
                  mechanism.equals("PLAIN") ? ". PLAIN needs a usersFile and TLS" : ""));
    }
    if (client.principal().isEmpty()) {
      return Optional.of(
          "only a broker can check a delegation token or an opaque token. Give it a password or a JWT");
    }
    var name = client.principal().get();
    if (mechanism.equals("OAUTHBEARER")) {
      return findUnmapped(ClientPrincipal.tokenSubject(name));
    }
    var credential = new Credential(name, mechanism);
    credentialsInUse.add(credential);
    var unmapped = findUnmapped(ClientPrincipal.user(name));
    return unmapped.isPresent() || verifierOf(credential).isPresent()
        ? unmapped
        : Optional.of(
            "authentication.usersFile has no verifier for its "
                + mechanism
                + " login. Import or add it with 'sluice users'");
  }

  private Optional<String> findUnmapped(ClientPrincipal client) {
    connected.add(client);
    return target.logins().isMapped(client)
        ? Optional.empty()
        : Optional.of(client + " is not in switchover.to.logins. Add it, and reload");
  }

  private Optional<ScramVerifier> verifierOf(Credential credential) {
    return target.logins().users().stream()
        .flatMap(file -> file.users().getOrDefault(credential.user(), List.of()).stream())
        .filter(
            it ->
                credential.mechanism().equals("PLAIN")
                    || it.mechanism().equals(credential.mechanism()))
        .findFirst();
  }

  /**
   * Checks the users file against the source's credentials. So far the source's brokers have
   * checked the passwords, so no client has proved that its password matches the users file.
   */
  private void checkPasswords(Map<String, List<String>> scramUsers) {
    var credentials = new HashSet<>(credentialsInUse);
    scramUsers.forEach(
        (user, mechanisms) -> mechanisms.forEach(it -> credentials.add(new Credential(user, it))));
    // Token subjects, and users who are neither connected nor among the source's SCRAM users,
    // cannot be verified. Such a user may even have been deleted since the import.
    target
        .config()
        .mappedClients()
        .filter(
            it ->
                it.type() == ClientPrincipal.Type.TOKEN_SUBJECT
                    || (it.type() == ClientPrincipal.Type.USER
                        && credentials.stream().noneMatch(known -> known.user().equals(it.name()))))
        .forEach(it -> unverified.add(it.toString()));
    for (var credential : credentials) {
      var user = ClientPrincipal.user(credential.user());
      var label = user + " (" + credential.mechanism() + ")";
      var verifier = verifierOf(credential);
      if (verifier.isEmpty() || !target.logins().isMapped(user)) {
        if (!credentialsInUse.contains(credential)) {
          lockedOut.add(label);
        }
      } else if (credential.mechanism().equals("PLAIN")) {
        unverified.add(label);
      } else {
        enqueue(() -> compareSalts(credential, verifier.get(), label));
      }
    }
  }

  private Future<Boolean> compareSalts(
      Credential credential, ScramVerifier verifier, String label) {
    return NettyFutures.handle(
        AccessProbes.hasSameSalt(source.upstream(), credential.user(), verifier, loop),
        loop,
        same -> {
          if (!same.isSuccess() && credentialsInUse.contains(credential)) {
            refusals.add(
                "Cannot compare the password of %s with the source's: %s."
                    .formatted(label, same.cause().getMessage()));
          } else if (!same.isSuccess()) {
            unverified.add(label); // The listener need not offer the mechanism.
          } else if (!same.getNow()) {
            refusals.add(
                "The verifier of %s is not the source's: the password has changed since the import, or it is from 'sluice users add'. Run 'sluice users import --replace' with a new dump. If you cannot get one, first give targetCluster logins too, so that the clients prove their passwords before the move."
                    .formatted(label));
          }
          return loop.newSucceededFuture(true);
        });
  }

  private Future<Boolean> checkAccess(BrokerLogin login, SourceAccess access) {
    var needs = new HashMap<ClientPrincipal, List<SourceAccess.Need>>();
    var wanted = new HashSet<Permission>();
    var known = loop.newSucceededFuture(true);
    for (var client : login.status().clients()) {
      var found = NettyFutures.then(known, loop, _ -> findNeeds(client, access));
      known =
          NettyFutures.map(
              found,
              loop,
              own -> {
                needs.put(client, own);
                own.forEach(need -> wanted.addAll(need.permissions()));
                return true;
              });
    }
    return NettyFutures.handle(
        NettyFutures.then(
            known,
            loop,
            _ -> PermissionProbe.run(target.upstream(), Optional.of(login), wanted, loop)),
        loop,
        probe -> {
          if (probe.isSuccess()) {
            var granted = probe.getNow();
            needs.forEach((client, own) -> own.forEach(it -> require(it, granted, login, client)));
            logins.add(
                new LoginReport.Login(
                    login.name(), keepsPrincipal(login), wanted.size(), granted.size()));
          } else {
            refusals.add(
                "Cannot find out what login %s may do on the target: %s."
                    .formatted(login.name(), probe.cause().getMessage()));
          }
          return loop.newSucceededFuture(true);
        });
  }

  /**
   * Returns the permissions that the client has on the source. Probes the source if the proxy can
   * log in as the client does. If only the client has the credentials, uses the source's ACLs.
   */
  private Future<List<SourceAccess.Need>> findNeeds(ClientPrincipal client, SourceAccess access) {
    var login = source.logins().loginOf(client);
    if (login.isEmpty() && !source.config().logins().isEmpty()) {
      boolean sameIdentities =
          target.config().gateways().stream()
              .allMatch(
                  it -> source.config().identitySource(it) == target.config().identitySource(it));
      return loop.newSucceededFuture(
          sameIdentities
              ? List.of()
              : access.unknown(
                  "the client has another identity on the source. To require fewer permissions, list the client in targetCluster.logins"));
    }
    if (login.isEmpty()
        && (client.type() == ClientPrincipal.Type.USER
            || client.type() == ClientPrincipal.Type.TOKEN_SUBJECT)) {
      var needs = NettyFutures.runBlocking("source-acls", loop, () -> access.ofUser(client.name()));
      return NettyFutures.map(
          needs,
          loop,
          own -> {
            if (own.stream().allMatch(it -> it.permissions().size() < access.all().size())) {
              judgedByAcls.add(client.toString());
            }
            return own;
          });
    }
    return NettyFutures.handle(
        sourceProbes.computeIfAbsent(
            login, _ -> PermissionProbe.run(source.upstream(), login, access.all(), loop)),
        loop,
        probe ->
            loop.newSucceededFuture(
                probe.isSuccess()
                    ? List.of(new SourceAccess.Need(probe.getNow(), Optional.empty()))
                    : access.unknown(
                        "the probe of the client's permissions on the source has failed: "
                            + probe.cause().getMessage())));
  }

  private void require(
      SourceAccess.Need need, Set<Permission> granted, BrokerLogin login, ClientPrincipal client) {
    var missing = need.permissions().stream().filter(it -> !granted.contains(it)).toList();
    if (missing.isEmpty()) {
      return;
    }
    // Granting what a client is only assumed to have could show it other clients' data.
    var advice =
        need.doubt()
            .map(
                it ->
                    "The source may allow %s this access, because %s. Grant it on the target only if the client has it today"
                        .formatted(client, it))
            .orElse("Grant this access on the target: %s has it on the source".formatted(client));
    refusals.add(
        "Login %s lacks %s. %s.".formatted(login.name(), Permission.describe(missing), advice));
  }

  private boolean keepsPrincipal(BrokerLogin login) {
    return login.status().principal().isPresent()
        && login.status().clients().stream()
            .map(
                client ->
                    source.logins().loginOf(client).map(BrokerLogin::name).orElse(client.name()))
            .anyMatch(login.name()::equals);
  }

  private List<String> warnings() {
    var warnings = new ArrayList<String>();
    if (!lockedOut.isEmpty()) {
      warnings.add(
          "These clients of the source are not connected, and lack a verifier or an entry in switchover.to.logins, so they cannot log in after the move: "
              + String.join(", ", lockedOut)
              + ".");
    }
    if (!unverified.isEmpty()) {
      warnings.add(
          "Not verified: that the proxy accepts the same passwords or tokens as the source for "
              + String.join(", ", unverified)
              + ".");
    }
    if (!judgedByAcls.isEmpty()) {
      warnings.add(
          "Not verified: that the source allows these clients no more than their ACLs do, as aclOnlyUsers says: "
              + String.join(", ", judgedByAcls)
              + ".");
    }
    return warnings;
  }
}
