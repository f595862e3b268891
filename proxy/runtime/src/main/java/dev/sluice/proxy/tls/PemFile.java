package dev.sluice.proxy.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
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

  static final class Block {
    private final String label;
    private final byte[] content;
    private final boolean legacyEncrypted;

    private Block(String label, byte[] content, boolean legacyEncrypted) {
      this.label = label;
      this.content = content;
      this.legacyEncrypted = legacyEncrypted;
    }

    /** Returns the label, such as {@code CERTIFICATE}. */
    String label() {
      return label;
    }

    byte[] content() {
      return content;
    }

    /** Returns whether the block uses OpenSSL's legacy header-based encryption. */
    boolean isLegacyEncrypted() {
      return legacyEncrypted;
    }
  }

  private static final String CERTIFICATE = "CERTIFICATE";
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----\\s(.*?)-----END \\1-----", Pattern.DOTALL);

  /** Reads and parses a file. Blocking. */
  static PemFile read(String configKey, Path path) throws TlsMaterialException {
    try {
      var text = Files.readString(path, StandardCharsets.ISO_8859_1);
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
      return new PemFile(configKey, path, List.copyOf(blocks));
    } catch (IOException _) {
      throw TlsMaterialException.unreadable(configKey, path);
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

  /** Returns the first private key block, if any. */
  Optional<Block> privateKey() {
    return blocks.stream().filter(block -> block.label().endsWith("PRIVATE KEY")).findFirst();
  }
}
