// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.security.auth.RefreshFailedException;
import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosTicket;
import javax.security.auth.login.LoginException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.Login;
import org.apache.kafka.common.security.authenticator.SaslClientAuthenticator;

/**
 * Gets a ticket-granting ticket with the options of the JDK's {@code Krb5LoginModule}, and explains
 * its failures. Immutable.
 */
final class KerberosModule {

  /** A ticket that can be renewed for longer than this outlasts an ordinary roll. */
  private static final Duration AMPLE_LIFETIME = Duration.ofDays(1);

  private final Map<String, ?> config;
  private final Map<String, ?> options;
  private final SecretFilter secrets;

  KerberosModule(Map<String, ?> config, Map<String, ?> options, SecretFilter secrets) {
    this.config = config;
    this.options = options;
    this.secrets = secrets;
  }

  /** Follows Kafka, which takes the name from either place (KerberosLogin.getServiceName). */
  String serviceName() {
    var inJaas = option("serviceName");
    var inConfig =
        Optional.ofNullable(config.get(SaslConfigs.SASL_KERBEROS_SERVICE_NAME))
            .map(Object::toString);
    if (inJaas.isPresent() && inConfig.isPresent() && !inJaas.equals(inConfig)) {
      throw new CredentialsUnavailableException(
          "sasl.kerberos.service.name differs from the login module's serviceName. Remove one of them");
    }
    return inJaas
        .or(() -> inConfig)
        .orElseThrow(
            () ->
                new CredentialsUnavailableException(
                    "Kerberos needs sasl.kerberos.service.name, which is usually kafka. If you do not use Kerberos, set sasl.mechanism"));
  }

  /**
   * Returns a new subject with a ticket-granting ticket, and without service tickets.
   *
   * @param previous the result of the last login
   */
  Subject logIn(Login login, Optional<Credentials> previous) {
    Optional<KerberosTicket> held =
        previous.flatMap(last -> findTicket(last.subject())).filter(_ -> usesOnlyCache());
    try {
      login.login();
    } catch (LoginException e) {
      // A cache can be deleted when its owner logs out, while the ticket is still valid.
      if (held.isPresent() && held.get().isCurrent()) {
        return renew(held.get());
      }
      throw new CredentialsUnavailableException(describeLoginFailure(e, previous));
    }
    Optional<KerberosTicket> cached = findTicket(login.subject());
    if (held.isPresent() && cached.isPresent() && !supersedes(cached.get(), held.get())) {
      return renew(held.get());
    }
    return login.subject();
  }

  /** Returns whether {@code kinit} has replaced or extended the ticket since it was read. */
  private static boolean supersedes(KerberosTicket cached, KerberosTicket held) {
    return !cached.getClient().equals(held.getClient())
        || !cached.getAuthTime().toInstant().equals(held.getAuthTime().toInstant())
        || cached.getEndTime().toInstant().isAfter(held.getEndTime().toInstant());
  }

  /** Extends a copy of the ticket if the KDC allows it, and otherwise keeps its end. */
  private static Subject renew(KerberosTicket held) {
    var ticket =
        new KerberosTicket(
            held.getEncoded(),
            held.getClient(),
            held.getServer(),
            held.getSessionKey().getEncoded(),
            held.getSessionKeyType(),
            held.getFlags(),
            held.getAuthTime(),
            held.getStartTime(),
            held.getEndTime(),
            held.getRenewTill(),
            held.getClientAddresses());
    try {
      ticket.refresh();
    } catch (RefreshFailedException _) {
      // The ticket is not renewable, or the KDC is down. The next attempt comes before its end.
    }
    return new Subject(false, Set.of(ticket.getClient()), Set.of(), Set.of(ticket));
  }

  static Optional<Instant> findEnd(Subject subject) {
    return findTicket(subject).map(ticket -> ticket.getEndTime().toInstant());
  }

  /** The JDK removes and destroys a ticket that it finds expired (SubjectComber.findAux). */
  private static Optional<KerberosTicket> findTicket(Subject subject) {
    return subject.getPrivateCredentials(KerberosTicket.class).stream()
        .filter(ticket -> !ticket.isDestroyed())
        .filter(ticket -> ticket.getServer().getName().startsWith("krbtgt/"))
        .findFirst();
  }

  Optional<String> describeEndingTicket(Subject subject, Instant now) {
    // The JDK holds this lock while it destroys an expired ticket.
    synchronized (subject.getPrivateCredentials()) {
      return describeEndingTicket(findTicket(subject), now);
    }
  }

  private Optional<String> describeEndingTicket(Optional<KerberosTicket> found, Instant now) {
    if (!usesOnlyCache() || found.isEmpty()) {
      return Optional.empty();
    }
    KerberosTicket ticket = found.get();
    Instant end = ticket.getEndTime().toInstant();
    boolean renewable = ticket.isRenewable() && ticket.getRenewTill().toInstant().isAfter(end);
    if (renewable) {
      end = ticket.getRenewTill().toInstant();
      if (end.isAfter(now.plus(AMPLE_LIFETIME))) {
        return Optional.empty();
      }
    }
    return Optional.of(
        "The Kerberos ticket of %s %s %s"
            .formatted(
                ticket.getClient(),
                renewable ? "can be renewed only until" : "cannot be renewed, and ends at",
                end));
  }

  /**
   * Without a key or a cached ticket, the module only reports that it cannot ask for a password or
   * name, in an exception without a cause (Krb5LoginModule.attemptAuthentication).
   */
  private String describeLoginFailure(LoginException failure, Optional<Credentials> previous) {
    String principal = option("principal").orElse("the default principal");
    if (failure.getCause() != null) {
      return describeFailure(principal, failure);
    }
    String reason = secrets.describe(failure);
    if (reason.startsWith("Configuration Error") || reason.startsWith("No LoginModule")) {
      return reason;
    }
    if (isSet("useKeyTab")) {
      return describeKeytab();
    }
    if (!isSet("useTicketCache")) {
      return "the login module needs useKeyTab=true or useTicketCache=true";
    }
    Optional<Instant> end = previous.flatMap(Credentials::expiresAt);
    if (end.isPresent()) {
      return "the Kerberos ticket of %s expired at %s. Run kinit"
          .formatted(
              SaslClientAuthenticator.firstPrincipal(previous.orElseThrow().subject()), end.get());
    }
    return "the ticket cache%s has no valid ticket%s. Run kinit. Java reads only a cache of the type FILE"
        .formatted(
            option("ticketCache").map(" "::concat).orElse(""),
            option("principal").map(" for "::concat).orElse(""));
  }

  private String describeKeytab() {
    if (option("principal").isEmpty()) {
      return "the login module needs the option principal, to choose a key from the keytab";
    }
    String name = option("keyTab").map(file -> "the keytab " + file).orElse("the default keytab");
    Optional<Path> file = option("keyTab").map(it -> Path.of(it.replaceFirst("(?i)^file:", "")));
    if (file.isPresent() && Files.notExists(file.get())) {
      return name + " does not exist";
    }
    if (file.isPresent() && !Files.isReadable(file.get())) {
      return name + " is not readable for the user " + System.getProperty("user.name");
    }
    return "%s has no key for %s with an encryption type that Java accepts. List its keys with 'klist -ke'"
        .formatted(name, option("principal").get());
  }

  /** Describes why the KDC has issued no ticket for a client or a service. */
  String describeFailure(String principal, Exception failure) {
    String reason = secrets.describe(failure);
    if (SecretFilter.rootCause(failure) instanceof IOException) {
      return "cannot reach the KDC to get a Kerberos ticket for %s: %s"
          .formatted(principal, reason);
    }
    if (reason.contains("Cannot locate") || reason.contains("krb5.conf")) {
      reason +=
          ". Check /etc/krb5.conf, or name another file with -Djava.security.krb5.conf=FILE in JAVA_OPTS";
    }
    if (reason.contains("Server not found in Kerberos database")) {
      reason +=
          ". Check sasl.kerberos.service.name, and connect to the host name in the broker's principal";
    }
    return "cannot get a Kerberos ticket for %s: %s".formatted(principal, reason);
  }

  private boolean usesOnlyCache() {
    return isSet("useTicketCache") && !isSet("useKeyTab");
  }

  private boolean isSet(String name) {
    return Boolean.parseBoolean(option(name).orElse(""));
  }

  private Optional<String> option(String name) {
    return Optional.ofNullable(options.get(name)).map(Object::toString);
  }
}
