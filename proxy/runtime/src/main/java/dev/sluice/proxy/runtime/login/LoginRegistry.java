// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which clients one generation accepts, and which broker login each of them gets. It is
 * empty if logins pass through. Thread-safe.
 */
public final class LoginRegistry implements AutoCloseable {

  /** With these, a client could obtain a broker credential that outlives its removal. */
  private static final Set<ApiKeys> CREDENTIAL_APIS =
      Collections.unmodifiableSet(
          EnumSet.of(
              ApiKeys.CREATE_DELEGATION_TOKEN,
              ApiKeys.RENEW_DELEGATION_TOKEN,
              ApiKeys.EXPIRE_DELEGATION_TOKEN,
              ApiKeys.DESCRIBE_DELEGATION_TOKEN,
              ApiKeys.ALTER_USER_SCRAM_CREDENTIALS));

  private static final Logger LOG = LoggerFactory.getLogger(LoginRegistry.class);

  private final VirtualClusterConfig config;

  private final List<BrokerLogin> logins = new ArrayList<>();
  private final Map<ClientPrincipal, BrokerLogin> byClient = new HashMap<>();
  private final Optional<FileReference> usersFile;
  private final Optional<FileReference> jwksCaFile;
  private final Optional<OAuthServerExchange> oauth;

  private volatile Optional<UsersFile> users = Optional.empty();

  /**
   * Loads the files without contacting anyone. Blocks on file I/O.
   *
   * @param serving the registry of the generation that is serving, whose unchanged parts are reused
   * @throws InitializationException with a message that contains no secret
   */
  public LoginRegistry(VirtualClusterConfig config, Optional<LoginRegistry> serving, Clock clock)
      throws InitializationException {
    this(
        config,
        config.logins().isEmpty() ? Optional.empty() : config.authentication(),
        serving,
        clock);
  }

  private LoginRegistry(
      VirtualClusterConfig config,
      Optional<AuthenticationConfig> authentication,
      Optional<LoginRegistry> serving,
      Clock clock)
      throws InitializationException {
    this.config = config;
    usersFile = authentication.flatMap(AuthenticationConfig::usersFile);
    if (serving.isPresent() && serving.get().usersFile.equals(usersFile)) {
      users = serving.get().users; // A damaged file must not block the renewal of a certificate.
    } else if (usersFile.isPresent()) {
      users = Optional.of(readUsers(usersFile.get()));
    }
    var issuer = authentication.flatMap(AuthenticationConfig::oauth);
    jwksCaFile = authentication.flatMap(AuthenticationConfig::jwksCaFile);
    if (issuer.isEmpty()) {
      oauth = Optional.empty();
    } else if (serving.isPresent()
        && serving.get().hasIssuer(issuer.get())
        && serving.get().jwksCaFile.equals(jwksCaFile)) {
      oauth = serving.get().oauth; // Keeps the signing keys that were already fetched.
    } else {
      var keys = new SigningKeys(issuer.get().jwksUrl(), loadJwksTls(jwksCaFile), clock);
      oauth = Optional.of(new OAuthServerExchange(issuer.get(), keys, clock));
    }
    var reusable = serving.map(LoginRegistry::all).orElse(List.of());
    for (var entry : config.logins()) {
      var login = BrokerLogin.load(entry, config.upstreamTls(), reusable);
      logins.add(login);
      entry.clients().forEach(client -> byClient.put(client, login));
    }
    logins.forEach(login -> login.sasl().ifPresent(JaasLogin::retain));
  }

  /** Returns a registry that accepts no client, or empty if a login is unusable. Blocking. */
  public static Optional<LoginRegistry> tryLoadBrokerLogins(
      VirtualClusterConfig config, Clock clock) {
    try {
      return Optional.of(new LoginRegistry(config, Optional.empty(), Optional.empty(), clock));
    } catch (InitializationException _) {
      return Optional.empty();
    }
  }

  private static Optional<SSLContext> loadJwksTls(Optional<FileReference> caFile)
      throws InitializationException {
    if (caFile.isEmpty()) {
      return Optional.empty();
    }
    var store = new KeyStoreConfig(caFile.get(), KeyStoreConfig.Type.PEM, Optional.empty());
    var trust = new TrustConfig.Store(store, TrustConfig.ClientAuth.NONE);
    var tls = new TlsConfig(Optional.empty(), trust, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
    try {
      return Optional.of(SslContextLoader.forJdkClient(tls));
    } catch (TlsMaterialException e) {
      var settingNames = Map.of("tls.trust.storeFile", "authentication.oauth.jwksCaFile");
      throw new InitializationException("tls_unusable", e.message(settingNames));
    }
  }

  private static UsersFile readUsers(FileReference file) throws InitializationException {
    try {
      return UsersFile.read(file.path());
    } catch (IOException e) {
      throw new InitializationException(
          "users_unusable", "authentication.usersFile: " + e.getMessage());
    }
  }

  /**
   * Adopts the current content of the users file, if it is valid. Nothing else is loaded, so
   * nothing else can keep a removal from taking effect. Blocking.
   *
   * @return whether open connections must be checked again
   */
  public synchronized boolean reloadUsers() {
    if (usersFile.isEmpty()) {
      return false;
    }

    try {
      var previous = users.orElseThrow();
      var current = UsersFile.read(usersFile.get().path());
      users = Optional.of(current);
      boolean changed = !current.users().equals(previous.users());
      if (changed) {
        LOG.atInfo()
            .addKeyValue("virtualCluster", config.name())
            .addKeyValue("users", current.users().size())
            .log("Applied the users in {}", usersFile.get().path());
      }
      return changed;
    } catch (IOException _) {
      return false; // The renewal that follows reads the same file, and reports the problem.
    }
  }

  /**
   * Fetches the signing keys of {@code authentication.oauth}, and returns their problem, if any.
   */
  public CompletionStage<Optional<String>> findSigningKeysProblem() {
    return oauth.orElseThrow().keys().refresh(0).thenApply(SigningKeys.Fetched::problem);
  }

  /** Fetches the signing keys in the background if they are old, or if the last fetch failed. */
  public void pollSigningKeys() {
    oauth.ifPresent(it -> it.keys().poll());
  }

  /** Returns why configured clients cannot be served, as far as the latest attempts show. */
  public List<LoginProblem> problems() {
    var problems = new ArrayList<LoginProblem>();
    for (var login : logins) {
      var status = login.status();
      status.error().ifPresent(error -> problems.add(new LoginProblem(status.clients(), error)));
    }
    var keysProblem = oauth.flatMap(exchange -> exchange.keys().problem());
    if (keysProblem.isPresent()) {
      var tokenClients = clientsOf(ClientPrincipal.Type.TOKEN_SUBJECT).toList();
      problems.add(new LoginProblem(tokenClients, keysProblem.get()));
    }
    var known = users;
    if (known.isPresent()) {
      var withoutPassword =
          clientsOf(ClientPrincipal.Type.USER)
              .filter(user -> known.get().verifiersOf(user.name()).isEmpty())
              .toList();
      var cause =
          "%s has no password for that name. Add it with 'sluice users add', or remove the name from logins"
              .formatted(usersFile.orElseThrow().path());
      problems.add(new LoginProblem(withoutPassword, cause));
    }
    problems.removeIf(problem -> problem.clients().isEmpty());
    return problems;
  }

  private Stream<ClientPrincipal> clientsOf(ClientPrincipal.Type type) {
    return config.mappedClients().filter(client -> client.type() == type);
  }

  /** Returns the logins in the order of the configuration. */
  public List<BrokerLogin> all() {
    return Collections.unmodifiableList(logins);
  }

  public Optional<BrokerLogin> loginOf(ClientPrincipal client) {
    return Optional.ofNullable(byClient.get(client));
  }

  /**
   * Returns whether a client of an earlier generation has other broker credentials here, or none.
   */
  public boolean changesLogin(ClientPrincipal client, LoginRegistry earlier) {
    var before = earlier.byClient.get(client);
    var after = byClient.get(client);
    return before == null || after == null || !after.hasSameCredentials(before);
  }

  public boolean isMapped(ClientPrincipal client) {
    return byClient.containsKey(client);
  }

  /** Returns why this generation refuses a client, who may have logged in to an earlier one. */
  public Optional<String> findRefusal(VerifiedClient client) {
    var principal = client.principal();
    if (!isMapped(principal)) {
      return Optional.of(principal + " is not listed in logins");
    }
    switch (client) {
      case VerifiedClient.ByPassword(_, var verifier) -> {
        if (!hasPassword(principal.name(), verifier)) {
          return Optional.of(principal + " was removed or has another password");
        }
      }
      case VerifiedClient.ByToken(_, var issuer, _) -> {
        if (!hasIssuer(issuer)) {
          return Optional.of("authentication.oauth has changed since " + principal + " logged in");
        }
      }
      case VerifiedClient.ByGateway _ -> {}
    }
    return Optional.empty();
  }

  private boolean hasPassword(String user, ScramVerifier verifier) {
    var known = users;
    return known.isPresent() && known.get().verifiersOf(user).contains(verifier);
  }

  private boolean hasIssuer(AuthenticationConfig.OAuth issuer) {
    return oauth.isPresent() && oauth.get().config().equals(issuer);
  }

  /**
   * Returns the SASL mechanisms that clients may use.
   *
   * @param tls whether the gateway encrypts, without which PLAIN would reveal the password
   */
  public List<String> mechanisms(boolean tls) {
    var names = new ArrayList<String>();
    if (usersFile.isPresent()) {
      names.addAll(ScramVerifier.MECHANISMS);
      if (tls) {
        names.add(PlainSaslServer.PLAIN_MECHANISM);
      }
    }
    if (oauth.isPresent()) {
      names.add(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM);
    }
    return names;
  }

  /** Starts an exchange in one of the {@link #mechanisms}. */
  public SaslServerExchange newExchange(String mechanism) {
    return switch (mechanism) {
      case OAuthBearerLoginModule.OAUTHBEARER_MECHANISM -> oauth.orElseThrow();
      case PlainSaslServer.PLAIN_MECHANISM -> new PlainServerExchange(users.orElseThrow());
      default -> new ScramServerExchange(mechanism, users.orElseThrow());
    };
  }

  /** Returns the APIs that clients must not use. */
  public Set<ApiKeys> withheldApis() {
    return logins.isEmpty() ? Set.of() : CREDENTIAL_APIS;
  }

  /** Releases the logins. Call once; does not block. */
  @Override
  public void close() {
    logins.forEach(login -> login.sasl().ifPresent(JaasLogin::release));
  }
}
