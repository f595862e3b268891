// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Security;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * The certificate revocation lists (CRLs) of a trust store. Immutable.
 *
 * <p>PKIX validation alone would miss three kinds of revocation, which {@link #findRevocation}
 * covers: it does not check the certificates of the trust store, reads only one of several CRLs of
 * a CA, and ignores an entry until its revocation date.
 */
final class RevocationLists {

  private static final String CRL_NUMBER_OID = "2.5.29.20";
  private static final String AUTHORITY_KEY_OID = "2.5.29.35";

  private static final String CRL_FILE_KEY = "tls.trust.crlFile";

  /** How long before its {@code thisUpdate} the JDK accepts a CRL. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);

  private final List<X509CRL> crls;

  /** The certificates of the trust store that are revoked, or whose issuer is. */
  private final Set<X509Certificate> revokedAnchors = new HashSet<>();

  private RevocationLists(List<X509CRL> crls, List<X509Certificate> anchors) {
    this.crls = List.copyOf(crls);
    int count;
    do {
      count = revokedAnchors.size();
      for (var anchor : anchors) {
        if (findRevocation(anchor).isPresent()) {
          revokedAnchors.add(anchor);
        }
      }
    } while (revokedAnchors.size() > count);
  }

  /** Reads a file with at least one CRL, in PEM or DER. Blocking. */
  static List<X509CRL> read(Path path) throws TlsMaterialException {
    var crls = new ArrayList<X509CRL>();
    try (var in = Files.newInputStream(path)) {
      var content = in.readNBytes(FileReference.MAX_BYTES + 1);
      if (content.length > FileReference.MAX_BYTES) {
        // The digest by which changes are detected would not cover the rest.
        throw TlsMaterialException.of(CRL_FILE_KEY, path + " is larger than 16 MiB.");
      }
      var text = new String(content, StandardCharsets.ISO_8859_1);
      if (text.contains("-----BEGIN ")) {
        crls.addAll(PemFile.parse(CRL_FILE_KEY, path, text).crls());
      } else {
        var factory = CertificateFactory.getInstance("X.509");
        for (var der = new ByteArrayInputStream(content); der.available() > 0; ) {
          crls.add((X509CRL) factory.generateCRL(der));
        }
      }
    } catch (IOException _) {
      throw TlsMaterialException.unreadable(CRL_FILE_KEY, path);
    } catch (CertificateException | CRLException _) {
      throw TlsMaterialException.of(CRL_FILE_KEY, "Malformed CRL in " + path + ".");
    }
    if (crls.isEmpty()) {
      throw TlsMaterialException.of(CRL_FILE_KEY, "No CRL in " + path + ". Use PEM or DER.");
    }
    return crls;
  }

  /**
   * Checks that the CRLs are current and authentic, and that every trusted CA has one. The CRL of a
   * CA that is not in the trust store is verified when a peer presents that CA.
   *
   * @param crls at least one CRL
   */
  static RevocationLists validate(List<X509CRL> crls, List<X509Certificate> anchors, Instant now)
      throws TlsMaterialException {
    if (Boolean.getBoolean("com.sun.security.enableCRLDP")
        || Boolean.parseBoolean(Security.getProperty("ocsp.enable"))) {
      throw invalid(
          "CRLs cannot be used while the JVM property com.sun.security.enableCRLDP or ocsp.enable is set, because the JDK would fetch revocation data from the network.");
    }
    for (var crl : crls) {
      validate(crl, anchors, now);
    }
    var lists = new RevocationLists(crls, anchors);
    for (var anchor : anchors) {
      boolean isCa = anchor.getBasicConstraints() >= 0;
      var subject = anchor.getSubjectX500Principal();
      if (isCa && !lists.revokedAnchors.contains(anchor) && lists.issuedBy(subject).isEmpty()) {
        throw invalid(
            "No CRL for the CA '%s'. If any CA has a CRL, all must have one, even if it is empty."
                .formatted(subject.getName()));
      }
    }
    return lists;
  }

  private static void validate(X509CRL crl, List<X509Certificate> anchors, Instant now)
      throws TlsMaterialException {
    if (crl.getNextUpdate() == null) {
      throw invalid("The " + describe(crl) + " has no nextUpdate time, which RFC 5280 requires.");
    }
    if (isExpired(crl, now)) {
      throw invalid("The " + describeExpiry(crl) + ". Replace it with a current one.");
    }
    var thisUpdate = crl.getThisUpdate().toInstant();
    if (thisUpdate.isAfter(now.plus(MAX_CLOCK_SKEW))) {
      throw invalid("The " + describe(crl) + " is not valid before " + thisUpdate + ".");
    }
    var issuers =
        anchors.stream()
            .filter(ca -> ca.getSubjectX500Principal().equals(crl.getIssuerX500Principal()))
            .toList();
    if (!issuers.isEmpty() && issuers.stream().noneMatch(ca -> isSignedBy(crl, ca))) {
      throw invalid("The signature of the " + describe(crl) + " does not match that CA's key.");
    }
  }

  private static TlsMaterialException invalid(String problem) {
    return TlsMaterialException.of("tls.trust", problem);
  }

  List<X509CRL> crls() {
    return crls;
  }

  boolean isAnyExpired(Instant now) {
    return crls.stream().anyMatch(crl -> isExpired(crl, now));
  }

  /** Describes the revocation of a certificate, or of its issuer in the trust store. */
  Optional<String> findRevocation(X509Certificate certificate) {
    var listed =
        crls.stream()
            .filter(crl -> crl.isRevoked(certificate))
            .map(
                crl ->
                    "the certificate with serial number %X is revoked by the %s"
                        .formatted(certificate.getSerialNumber(), describe(crl)))
            .findFirst();
    return listed.or(
        () ->
            revokedAnchors.stream()
                .filter(ca -> isSignedBy(certificate, ca))
                .map(ca -> "the CA '" + ca.getSubjectX500Principal().getName() + "' is revoked")
                .findFirst());
  }

  /** Describes the expiry of a CRL of the certificate's issuer. */
  Optional<String> findExpiry(X509Certificate certificate, Instant now) {
    return issuedBy(certificate.getIssuerX500Principal()).stream()
        .filter(crl -> isExpired(crl, now))
        .map(crl -> "the " + describeExpiry(crl))
        .findFirst();
  }

  /** Describes the CRLs of each CA, by its distinguished name. */
  Map<String, AppliedCrls.Version> versions() {
    var versions = new HashMap<String, AppliedCrls.Version>();
    for (var issuer : crls.stream().map(X509CRL::getIssuerX500Principal).distinct().toList()) {
      var revoked = new TreeSet<>(revokedBy(issuer));
      var digest = FileReference.digestOf(revoked.toString().getBytes(StandardCharsets.UTF_8));
      versions.put(
          issuer.getName(),
          new AppliedCrls.Version(
              latestIssueTime(issuer).toEpochMilli(), revoked.size(), digest, numbers(issuer)));
    }
    return versions;
  }

  private Map<String, BigInteger> numbers(X500Principal issuer) {
    var numbers = new HashMap<String, BigInteger>();
    for (var crl : issuedBy(issuer)) {
      var number = crl.getExtensionValue(CRL_NUMBER_OID);
      var key = Objects.requireNonNullElse(crl.getExtensionValue(AUTHORITY_KEY_OID), new byte[0]);
      // An OCTET STRING around an INTEGER of at most 20 bytes, each with a tag and a length.
      if (number != null && number.length > 4) {
        numbers.merge(
            HexFormat.of().formatHex(key),
            new BigInteger(1, number, 4, number.length - 4),
            BigInteger::max);
      }
    }
    return numbers;
  }

  private Set<BigInteger> revokedBy(X500Principal issuer) {
    return issuedBy(issuer).stream()
        .flatMap(crl -> Stream.ofNullable(crl.getRevokedCertificates()))
        .flatMap(Set::stream)
        .map(X509CRLEntry::getSerialNumber)
        .collect(Collectors.toSet());
  }

  private Instant latestIssueTime(X500Principal issuer) {
    return issuedBy(issuer).stream()
        .map(crl -> crl.getThisUpdate().toInstant())
        .max(Instant::compareTo)
        .orElse(Instant.MIN);
  }

  List<X509CRL> issuedBy(X500Principal issuer) {
    return crls.stream().filter(crl -> crl.getIssuerX500Principal().equals(issuer)).toList();
  }

  private static boolean isExpired(X509CRL crl, Instant now) {
    return now.isAfter(crl.getNextUpdate().toInstant());
  }

  private static String describe(X509CRL crl) {
    return "CRL of '" + crl.getIssuerX500Principal().getName() + "'";
  }

  private static String describeExpiry(X509CRL crl) {
    return describe(crl) + " expired at " + crl.getNextUpdate().toInstant();
  }

  private static boolean isSignedBy(X509CRL crl, X509Certificate ca) {
    try {
      crl.verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  private static boolean isSignedBy(X509Certificate certificate, X509Certificate ca) {
    if (!certificate.getIssuerX500Principal().equals(ca.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }
}
