// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/**
 * An in-memory certificate authority for tests and benchmarks.
 *
 * <p>Callers must declare a dependency on {@code netty-pkitesting}, which is not part of the
 * distribution.
 */
public final class TestCertificateAuthority {

  private static final Duration VALIDITY = Duration.ofDays(2);
  private static final String DNS_PREFIX = "dns:";
  private static final String IP_PREFIX = "ip:";
  private static final String SUBJECT_KEY_ID_OID = "2.5.29.14";
  private static final String SUBJECT_ALT_NAME_OID = "2.5.29.17";
  private static final String AUTHORITY_KEY_ID_OID = "2.5.29.35";
  private static final byte[] ECDSA_WITH_SHA256 =
      HexFormat.of().parseHex("300a06082a8648ce3d040302");
  private static final byte[] CRL_NUMBER_OID = HexFormat.of().parseHex("0603551d14");
  private static final DateTimeFormatter UTC_TIME =
      DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final int INTEGER_TAG = 0x02;
  private static final int BIT_STRING_TAG = 0x03;
  private static final int OCTET_STRING_TAG = 0x04;
  private static final int CRL_EXTENSIONS_TAG = 0xA0;
  private static final int UTC_TIME_TAG = 0x17;
  private static final int SEQUENCE_TAG = 0x30;
  private static final int KEY_ID_TAG = 0x80;
  private static final int DNS_NAME_TAG = 0x82;
  private static final int IP_ADDRESS_TAG = 0x87;

  private final X509Bundle root;
  private final byte[] keyId;

  private TestCertificateAuthority(X509Bundle root, byte[] keyId) {
    this.root = root;
    this.keyId = keyId;
  }

  /** Creates a self-signed certificate authority with the given common name. */
  public static TestCertificateAuthority create(String name) {
    try {
      byte[] keyId = newKeyId();
      return new TestCertificateAuthority(authorityBuilder(name, keyId).buildSelfSigned(), keyId);
    } catch (Exception e) {
      throw new IllegalStateException("Failed to create certificate authority " + name, e);
    }
  }

  /**
   * Issues a certificate with a new EC key.
   *
   * @param name the subject's common name
   * @param subjectAltNames optional names such as {@code dns:localhost} or {@code ip:127.0.0.1}
   */
  public IssuedCertificate issue(String name, String... subjectAltNames) {
    return sign(builder(name), subjectAltNames);
  }

  /** Like {@link #issue}, but with an RSA key. */
  public IssuedCertificate issueRsa(String name, String... subjectAltNames) {
    return sign(builder(name).rsa2048(), subjectAltNames);
  }

  /**
   * Like {@link #issue}, with another type of key.
   *
   * @param type {@code P-521}, or the standard name of a {@link KeyPairGenerator}
   */
  public IssuedCertificate issueWithKeyType(String type, String name, String... subjectAltNames) {
    try {
      var generator = KeyPairGenerator.getInstance(type.equals("P-521") ? "EC" : type);
      if (type.equals("P-521")) {
        generator.initialize(521);
      }
      var keys = generator.generateKeyPair();
      return sign(builder(name).keyPair(keys), subjectAltNames);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("Unsupported key type " + type, e);
    }
  }

  /** Like {@link #issue}, but the certificate expires after the given time. */
  public IssuedCertificate issueValidFor(
      Duration validity, String name, String... subjectAltNames) {
    return sign(builder(name).notAfter(Instant.now().plus(validity)), subjectAltNames);
  }

  /** Like {@link #issue}, but the certificate has already expired. */
  public IssuedCertificate issueExpired(String name) {
    var expiry = Instant.now().minus(VALIDITY);
    return sign(builder(name).notBefore(expiry.minus(VALIDITY)).notAfter(expiry));
  }

  /** Like {@link #issue}, but the certificate names a URL from which its CRL can be fetched. */
  public IssuedCertificate issueWithCrlUrl(String name, URI url) {
    return sign(builder(name).addCrlDistributionPoint(url));
  }

  /** Creates an intermediate certificate authority. */
  public TestCertificateAuthority createIntermediate(String name) {
    try {
      byte[] intermediateKeyId = newKeyId();
      return new TestCertificateAuthority(
          buildIssued(authorityBuilder(name, intermediateKeyId)), intermediateKeyId);
    } catch (Exception e) {
      throw new IllegalStateException("Failed to create certificate authority " + name, e);
    }
  }

  /** Returns a current certificate revocation list in PEM. */
  public String crl(IssuedCertificate... revoked) {
    return IssuedCertificate.toPem(
        "X509 CRL", derCrl(Instant.now(), Instant.now().plus(VALIDITY), revoked));
  }

  /**
   * Returns a certificate revocation list (RFC 5280, section 5.1) in DER.
   *
   * @param thisUpdate the time of issue and of each revocation
   */
  public byte[] derCrl(Instant thisUpdate, Instant nextUpdate, IssuedCertificate... revoked) {
    return derCrl(1, thisUpdate, nextUpdate, revoked);
  }

  /** Like {@link #derCrl(Instant, Instant, IssuedCertificate...)}, with a CRL number below 128. */
  public byte[] derCrl(
      int number, Instant thisUpdate, Instant nextUpdate, IssuedCertificate... revoked) {
    var numberExtension =
        sequence(
            CRL_NUMBER_OID,
            encodeDer(OCTET_STRING_TAG, encodeDer(INTEGER_TAG, new byte[] {(byte) number})));
    var entries =
        Arrays.stream(revoked)
            .map(issued -> ((X509Certificate) issued.chain().getFirst()).getSerialNumber())
            .map(
                serial ->
                    sequence(encodeDer(INTEGER_TAG, serial.toByteArray()), encodeTime(thisUpdate)))
            .toArray(byte[][]::new);
    var content =
        sequence(
            encodeDer(INTEGER_TAG, new byte[] {1}),
            ECDSA_WITH_SHA256,
            root.getCertificate().getSubjectX500Principal().getEncoded(),
            encodeTime(thisUpdate),
            encodeTime(nextUpdate),
            entries.length == 0 ? new byte[0] : sequence(entries),
            encodeDer(CRL_EXTENSIONS_TAG, sequence(numberExtension)));
    try {
      var signer = Signature.getInstance("SHA256withECDSA");
      signer.initSign(root.getKeyPair().getPrivate());
      signer.update(content);
      var bits = new ByteArrayOutputStream();
      bits.write(0); // The number of unused bits.
      bits.writeBytes(signer.sign());
      return sequence(content, ECDSA_WITH_SHA256, encodeDer(BIT_STRING_TAG, bits.toByteArray()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("Failed to sign a CRL", e);
    }
  }

  /** Returns the CA certificate. */
  public IssuedCertificate root() {
    return new IssuedCertificate(root.getKeyPair().getPrivate(), List.of(root.getCertificate()));
  }

  private static CertificateBuilder builder(String name) {
    return new CertificateBuilder()
        .subject("CN=" + name)
        .ecp256()
        .notAfter(Instant.now().plus(VALIDITY));
  }

  /**
   * Python 3.13 and later verify with {@code VERIFY_X509_STRICT}, which requires a CA's key usage
   * and key identifiers (RFC 5280, section 4.2.1).
   */
  private static CertificateBuilder authorityBuilder(String name, byte[] keyId) {
    return builder(name)
        .setIsCertificateAuthority(true)
        .setKeyUsage(true, KeyUsage.keyCertSign, KeyUsage.cRLSign)
        .addExtensionOctetString(SUBJECT_KEY_ID_OID, false, encodeDer(OCTET_STRING_TAG, keyId));
  }

  private static byte[] newKeyId() {
    return UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
  }

  private X509Bundle buildIssued(CertificateBuilder builder) throws Exception {
    return builder
        .addExtensionOctetString(
            AUTHORITY_KEY_ID_OID, false, sequence(encodeDer(KEY_ID_TAG, keyId)))
        .buildIssuedBy(root);
  }

  private IssuedCertificate sign(CertificateBuilder builder, String... subjectAltNames) {
    try {
      if (subjectAltNames.length > 0) {
        builder.addExtensionOctetString(SUBJECT_ALT_NAME_OID, false, encodeNames(subjectAltNames));
      }
      X509Bundle issued = buildIssued(builder);
      return new IssuedCertificate(
          issued.getKeyPair().getPrivate(), List.of(issued.getCertificatePathWithRoot()));
    } catch (Exception e) {
      throw new IllegalStateException("Failed to issue a certificate", e);
    }
  }

  /** Encodes GeneralNames (RFC 5280), because {@code addSanDnsName} does not accept wildcards. */
  private static byte[] encodeNames(String... names) {
    var out = new ByteArrayOutputStream();
    for (String name : names) {
      if (name.startsWith(DNS_PREFIX)) {
        out.writeBytes(
            encodeDer(
                DNS_NAME_TAG,
                name.substring(DNS_PREFIX.length()).getBytes(StandardCharsets.US_ASCII)));
      } else if (name.startsWith(IP_PREFIX)) {
        out.writeBytes(
            encodeDer(
                IP_ADDRESS_TAG,
                InetAddress.ofLiteral(name.substring(IP_PREFIX.length())).getAddress()));
      } else {
        throw new IllegalArgumentException("Unsupported subject alternative name: " + name);
      }
    }
    return encodeDer(SEQUENCE_TAG, out.toByteArray());
  }

  private static byte[] encodeTime(Instant time) {
    return encodeDer(UTC_TIME_TAG, UTC_TIME.format(time).getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] sequence(byte[]... elements) {
    var out = new ByteArrayOutputStream();
    Arrays.stream(elements).forEach(out::writeBytes);
    return encodeDer(SEQUENCE_TAG, out.toByteArray());
  }

  private static byte[] encodeDer(int tag, byte[] value) {
    if (value.length > 65_535) {
      throw new IllegalArgumentException("A DER value exceeds 65,535 bytes");
    }
    var out = new ByteArrayOutputStream();
    out.write(tag);
    if (value.length > 255) {
      out.write(0x82); // Long form with two length bytes.
      out.write(value.length >> 8);
    } else if (value.length > 127) {
      out.write(0x81); // Long form with one length byte.
    }
    out.write(value.length);
    out.writeBytes(value);
    return out.toByteArray();
  }
}
