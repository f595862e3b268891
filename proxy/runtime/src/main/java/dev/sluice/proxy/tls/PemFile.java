package dev.sluice.proxy.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A file of PEM blocks (RFC 7468). Text outside the blocks is ignored.
 *
 * @param configKey the configuration key of the file, for error messages
 */
record PemFile(String configKey, Path path, List<Block> blocks) {

  /**
   * One block.
   *
   * @param label the label, such as {@code CERTIFICATE}
   * @param legacyEncrypted whether the block uses OpenSSL's legacy header-based encryption
   */
  @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
  record Block(String label, byte[] content, boolean legacyEncrypted) {
    boolean isCrl() {
      return label.endsWith("CRL");
    }
  }

  private static final String CERTIFICATE = "CERTIFICATE";
  private static final Pattern CRL_START = Pattern.compile("-----BEGIN [A-Z0-9 ]*CRL");
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----\\s(.*?)-----END \\1-----", Pattern.DOTALL);

  /** Reads and parses a file. Blocking. */
  static PemFile read(String configKey, Path path) throws TlsMaterialException {
    try {
      return parse(configKey, path, Files.readString(path, StandardCharsets.ISO_8859_1));
    } catch (IOException _) {
      throw TlsMaterialException.unreadable(configKey, path);
    }
  }

  /** Parses the content of a file. */
  static PemFile parse(String configKey, Path path, String text) throws TlsMaterialException {
    try {
      var blocks = new ArrayList<Block>();
      for (var match : BLOCK.matcher(text).results().toList()) {
        var body = match.group(2);
        boolean legacyEncrypted = body.contains("Proc-Type: 4,ENCRYPTED");
        var content =
            legacyEncrypted
                ? new byte[0]
                : Base64.getMimeDecoder().decode(body.replaceAll("\\s", ""));
        blocks.add(new Block(match.group(1), content, legacyEncrypted));
      }
      // Skipping a truncated CRL like other text would trust the certificates that it revokes.
      if (CRL_START.matcher(text).results().count()
          != blocks.stream().filter(Block::isCrl).count()) {
        throw TlsMaterialException.of(configKey, "Incomplete CRL in " + path + ".");
      }
      return new PemFile(configKey, path, List.copyOf(blocks));
    } catch (IllegalArgumentException _) {
      throw TlsMaterialException.of(configKey, "Invalid Base64 in PEM file " + path + ".");
    }
  }

  /** Returns the certificates in file order, and fails if there are none. */
  List<X509Certificate> certificates() throws TlsMaterialException {
    var certificates = new ArrayList<X509Certificate>();
    try {
      var factory = CertificateFactory.getInstance("X.509");
      for (var block : blocks) {
        if (block.label().equals(CERTIFICATE)) {
          var in = new ByteArrayInputStream(block.content());
          certificates.add((X509Certificate) factory.generateCertificate(in));
        }
      }
    } catch (CertificateException _) {
      throw TlsMaterialException.of(configKey, "Malformed certificate in " + path + ".");
    }
    if (certificates.isEmpty()) {
      throw TlsMaterialException.of(
          configKey,
          "No 'BEGIN CERTIFICATE' block in " + path + ". Check that it is a PEM certificate file.");
    }
    return certificates;
  }

  /** Returns the certificate revocation lists, if any. */
  List<X509CRL> crls() throws TlsMaterialException {
    var crls = new ArrayList<X509CRL>();
    try {
      var factory = CertificateFactory.getInstance("X.509");
      for (var block : blocks) {
        if (block.isCrl()) {
          var crl = factory.generateCRL(new ByteArrayInputStream(block.content()));
          crls.add((X509CRL) crl);
        }
      }
    } catch (CertificateException | CRLException _) {
      throw TlsMaterialException.of(configKey, "Malformed CRL in " + path + ".");
    }
    return crls;
  }

  /** Returns the first private key block, if any. */
  Optional<Block> privateKey() {
    return blocks.stream().filter(block -> block.label().endsWith("PRIVATE KEY")).findFirst();
  }
}
