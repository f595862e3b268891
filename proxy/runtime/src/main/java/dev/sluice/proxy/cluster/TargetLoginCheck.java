package dev.sluice.proxy.cluster;

import dev.sluice.filter.ClientIdentity;
import dev.sluice.lifecycle.switchover.LoginReport;
import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.IdentitySource;
import dev.sluice.proxy.connection.ConnectionInfo;
import dev.sluice.proxy.login.BrokerLogin;
import dev.sluice.proxy.login.ScramVerifier;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.upstream.AccessProbes;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Finds the clients of a switchover's source that the target's logins would not serve. The probes
 * run one at a time, because managed services limit the rate of new connections.
 *
 * <p>Use an instance once, and only on its event loop.
 */
final class TargetLoginCheck {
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
  private Future<Boolean> probes;

  /** Creates a check of a target whose logins have passed their trial. */
  TargetLoginCheck(Generation source, Generation target, EventLoop loop) {
    this.source = source;
    this.target = target;
    this.loop = loop;
    this.probes = loop.newSucceededFuture(true);
  }

  Future<LoginReport> run(LoginReport.Request request, List<ConnectionInfo> clients, long trialMs) {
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
    target.logins().all().forEach(login -> enqueue(() -> describe(login, request.topics())));
    return NettyFutures.map(
        probes, loop, _ -> new LoginReport(List.copyOf(refusals), warnings(), logins, trialMs));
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
  Optional<String> findProblem(ClientIdentity client, GatewayConfig gateway) {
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

  /** So far the source has checked the passwords, so no client has tried the users file. */
  private void checkPasswords(Map<String, List<String>> scramUsers) {
    var credentials = new HashSet<>(credentialsInUse);
    scramUsers.forEach(
        (user, mechanisms) -> mechanisms.forEach(it -> credentials.add(new Credential(user, it))));
    // Nothing shows the credentials of the others, who may even have been deleted since the import.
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

  private Future<Boolean> describe(BrokerLogin login, List<String> topics) {
    var clients = login.status().clients();
    boolean samePrincipal =
        login.status().principal().isPresent()
            && clients.stream()
                .map(
                    client ->
                        source
                            .logins()
                            .loginOf(client)
                            .map(BrokerLogin::name)
                            .orElse(client.name()))
                .anyMatch(login.name()::equals);
    boolean inUse = clients.stream().anyMatch(connected::contains);
    return NettyFutures.map(
        AccessProbes.countOperations(target.upstream(), login, topics, loop),
        loop,
        operations ->
            logins.add(new LoginReport.Login(login.name(), samePrincipal, inUse, operations)));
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
    return warnings;
  }
}
