// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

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
   * @param body the text between the BEGIN and END lines
   */
  record Block(String label, String body) {
    byte[] content() {
      return Base64.getMimeDecoder().decode(body.replaceAll("\\s", ""));
    }

    /** Returns the block without indentation, which Bouncy Castle does not accept. */
    String toPem() {
      var lines = body.strip().replaceAll("(?m)^[ \\t]+", "");
      return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
    }

    /** Omits the body, which can be a private key. */
    @Override
    public String toString() {
      return label;
    }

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
    var blocks = new ArrayList<Block>();
    for (var match : BLOCK.matcher(text).results().toList()) {
      blocks.add(new Block(match.group(1), match.group(2)));
    }
    // Skipping a truncated CRL like other text would trust the certificates that it revokes.
    if (CRL_START.matcher(text).results().count() != blocks.stream().filter(Block::isCrl).count()) {
      throw TlsMaterialException.of(configKey, "Incomplete CRL in " + path + ".");
    }
    return new PemFile(configKey, path, List.copyOf(blocks));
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
    } catch (CertificateException | IllegalArgumentException _) {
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
    } catch (CertificateException | CRLException | IllegalArgumentException _) {
      throw TlsMaterialException.of(configKey, "Malformed CRL in " + path + ".");
    }
    return crls;
  }

  /** Returns the first private key block, and fails if there is none. */
  Block privateKey() throws TlsMaterialException {
    for (var block : blocks) {
      if (block.label().endsWith("PRIVATE KEY")) {
        return block;
      }
    }
    throw TlsMaterialException.of(
        configKey, "No private key in " + path + ". Check that it is a complete PEM key file.");
  }
}
