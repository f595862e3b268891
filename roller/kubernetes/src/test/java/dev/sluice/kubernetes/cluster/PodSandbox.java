package dev.sluice.kubernetes.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.DownwardAPIVolumeFile;
import io.fabric8.kubernetes.api.model.EnvFromSource;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarSource;
import io.fabric8.kubernetes.api.model.KeyToPath;
import io.fabric8.kubernetes.api.model.KeyToPathBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeProjection;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Provides the volumes and the environment of one pod.
 *
 * <p>Mount and network namespaces would need privileges. Instead, mount paths and the wildcard
 * address are replaced by the pod's directory and loopback address wherever they occur in
 * arguments, variables and mounted files. A claim or {@code hostPath} outlasts the pod, so its
 * mount path is a path on this machine.
 *
 * <p>File contents are held as ISO 8859-1 strings, which preserve every byte. Not thread-safe.
 */
final class PodSandbox {

  private static final String SERVICE_ACCOUNT_PATH =
      "/var/run/secrets/kubernetes.io/serviceaccount";
  private static final String DATA_LINK = "..data";
  private static final Pattern VARIABLE = Pattern.compile("\\$\\((\\w+)\\)");
  private static final Pattern WILDCARD = Pattern.compile("(?<![\\d.])0\\.0\\.0\\.0(?![\\d./])");

  private final KubernetesClient client;
  private final Pod pod;
  private final io.fabric8.kubernetes.api.model.Container spec;
  private final String namespace;
  private final String ip;
  private final Path dir;
  private final Map<String, Map<String, String>> filesByMountPath = new HashMap<>();
  private @Nullable String token;

  PodSandbox(KubernetesClient client, Pod pod, String ip, Path dir) {
    this.client = client;
    this.pod = pod;
    this.spec = pod.getSpec().getContainers().getFirst();
    this.namespace = pod.getMetadata().getNamespace();
    this.ip = ip;
    this.dir = dir;
  }

  /**
   * Mounts the volumes and resolves the environment.
   *
   * @throws IllegalStateException if the pod refers to something that is missing or unsupported
   */
  Image.Launch prepare() throws IOException {
    if (pod.getSpec().getContainers().size() > 1 || !pod.getSpec().getInitContainers().isEmpty()) {
      throw new IllegalStateException("The test kubelet runs only one container per pod");
    }
    Files.createDirectories(dir);
    syncVolumes();
    Map<String, String> env =
        new HashMap<>(TestKubernetes.inClusterEnvironment(client, hostPath(SERVICE_ACCOUNT_PATH)));
    env.put("HOSTNAME", pod.getMetadata().getName());
    for (EnvFromSource source : spec.getEnvFrom()) {
      var secret = source.getSecretRef();
      var configMap = source.getConfigMapRef();
      String prefix = Objects.requireNonNullElse(source.getPrefix(), "");
      (secret != null
              ? secret(secret.getName(), List.of(), secret.getOptional())
              : configMap(configMap.getName(), List.of(), configMap.getOptional()))
          .forEach((name, value) -> env.put(prefix + name, translate(value)));
    }
    for (EnvVar variable : spec.getEnv()) {
      String value =
          variable.getValueFrom() == null
              ? expand(Objects.requireNonNullElse(variable.getValue(), ""), env)
              : valueOf(variable.getValueFrom());
      if (value != null) {
        env.put(variable.getName(), translate(value));
      }
    }
    return new Image.Launch(
        pod.getMetadata().getName(),
        spec.getCommand().stream().map(word -> translate(expand(word, env))).toList(),
        spec.getArgs().stream().map(word -> translate(expand(word, env))).toList(),
        env,
        dir);
  }

  /**
   * Writes the volumes whose sources have changed. As in Kubernetes, a subPath never changes. To
   * save requests, neither does the service account's volume.
   */
  void syncVolumes() throws IOException {
    for (VolumeMount mount : spec.getVolumeMounts()) {
      boolean isSubPath = mount.getSubPath() != null;
      Map<String, String> previous = filesByMountPath.get(mount.getMountPath());
      boolean isConstant = isSubPath || mount.getMountPath().equals(SERVICE_ACCOUNT_PATH);
      Map<String, String> files = isConstant && previous != null ? previous : filesOf(mount);
      if (files.equals(previous)) {
        continue;
      }
      Path target = hostPath(mount.getMountPath());
      if (isSubPath && files.containsKey(mount.getSubPath())) {
        write(target, files.get(mount.getSubPath()));
      } else if (files.isEmpty() && previous == null) {
        Files.createDirectories(target);
      } else {
        swap(target, files, previous == null ? Map.of() : previous);
      }
      filesByMountPath.put(mount.getMountPath(), files);
    }
  }

  /** Replaces all files at once by renaming a symbolic link, as the kubelet does. */
  private void swap(Path target, Map<String, String> files, Map<String, String> previous)
      throws IOException {
    Path version = Files.createTempDirectory(Files.createDirectories(target), "..");
    for (var file : files.entrySet()) {
      write(version.resolve(file.getKey()), file.getValue());
    }
    Path link = target.resolve(DATA_LINK);
    Path oldVersion = Files.exists(link) ? link.toRealPath() : null;
    Path newLink = Files.createSymbolicLink(target.resolve("..data_tmp"), version.getFileName());
    Files.move(newLink, link, StandardCopyOption.ATOMIC_MOVE);
    Set<String> names = topLevelNames(files);
    for (String name : names) {
      if (!Files.exists(target.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
        Files.createSymbolicLink(target.resolve(name), Path.of(DATA_LINK, name));
      }
    }
    for (String name : topLevelNames(previous)) {
      if (!names.contains(name)) {
        Files.delete(target.resolve(name));
      }
    }
    if (oldVersion != null) {
      ControlPlane.deleteRecursively(oldVersion);
    }
  }

  private static Set<String> topLevelNames(Map<String, String> files) {
    return files.keySet().stream()
        .map(path -> Path.of(path).getName(0).toString())
        .collect(Collectors.toSet());
  }

  private void write(Path file, String content) throws IOException {
    Files.createDirectories(file.getParent());
    String body = content.substring(content.indexOf('\n') + 1);
    // A valid checksum has to stay valid, although the translation changes the file.
    String text =
        content.equals(withChecksum(body)) ? withChecksum(translate(body)) : translate(content);
    Files.writeString(file, text, ISO_8859_1);
  }

  private static String withChecksum(String body) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(body.getBytes(ISO_8859_1));
      return "# sha256: " + HexFormat.of().formatHex(digest) + "\n" + body;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  private Volume volumeOf(VolumeMount mount) {
    return pod.getSpec().getVolumes().stream()
        .filter(candidate -> candidate.getName().equals(mount.getName()))
        .findFirst()
        .orElseThrow();
  }

  private Map<String, String> filesOf(VolumeMount mount) {
    Volume volume = volumeOf(mount);
    if (volume.getConfigMap() != null) {
      var source = volume.getConfigMap();
      return configMap(source.getName(), source.getItems(), source.getOptional());
    }
    if (volume.getSecret() != null) {
      var source = volume.getSecret();
      return secret(source.getSecretName(), source.getItems(), source.getOptional());
    }
    if (volume.getDownwardAPI() != null) {
      return fields(volume.getDownwardAPI().getItems());
    }
    Map<String, String> files = new TreeMap<>();
    if (volume.getProjected() != null) {
      volume.getProjected().getSources().forEach(source -> files.putAll(filesOf(source)));
    }
    return files;
  }

  private Map<String, String> filesOf(VolumeProjection projection) {
    if (projection.getConfigMap() != null) {
      var source = projection.getConfigMap();
      return configMap(source.getName(), source.getItems(), source.getOptional());
    }
    if (projection.getSecret() != null) {
      var source = projection.getSecret();
      return secret(source.getName(), source.getItems(), source.getOptional());
    }
    if (projection.getDownwardAPI() != null) {
      return fields(projection.getDownwardAPI().getItems());
    }
    if (token == null) {
      token = TestKubernetes.createToken(client, namespace, pod.getSpec().getServiceAccountName());
    }
    return Map.of(projection.getServiceAccountToken().getPath(), token);
  }

  private Map<String, String> configMap(
      String name, List<KeyToPath> items, @Nullable Boolean optional) {
    ConfigMap configMap = client.configMaps().inNamespace(namespace).withName(name).get();
    Map<String, String> data = null;
    if (configMap != null) {
      data = decode(configMap.getBinaryData());
      for (var entry : configMap.getData().entrySet()) {
        data.put(entry.getKey(), new String(entry.getValue().getBytes(UTF_8), ISO_8859_1));
      }
    }
    return select("ConfigMap " + name, data, items, Boolean.TRUE.equals(optional));
  }

  private Map<String, String> secret(
      String name, List<KeyToPath> items, @Nullable Boolean optional) {
    Secret secret = client.secrets().inNamespace(namespace).withName(name).get();
    Map<String, String> data = secret == null ? null : decode(secret.getData());
    return select("Secret " + name, data, items, Boolean.TRUE.equals(optional));
  }

  private static Map<String, String> decode(Map<String, String> base64) {
    Map<String, String> data = new TreeMap<>();
    base64.forEach(
        (key, value) -> data.put(key, new String(Base64.getDecoder().decode(value), ISO_8859_1)));
    return data;
  }

  private static Map<String, String> select(
      String source, @Nullable Map<String, String> data, List<KeyToPath> items, boolean optional) {
    if (data == null) {
      if (optional) {
        return Map.of();
      }
      throw new IllegalStateException(source + " not found");
    }
    Map<String, String> files = new TreeMap<>();
    for (KeyToPath item : items) {
      String content = data.get(item.getKey());
      if (content != null) {
        files.put(item.getPath(), content);
      } else if (!optional) {
        throw new IllegalStateException(source + " has no key " + item.getKey());
      }
    }
    return items.isEmpty() ? data : files;
  }

  private @Nullable String valueOf(EnvVarSource source) {
    List<KeyToPath> items;
    if (source.getSecretKeyRef() != null) {
      var ref = source.getSecretKeyRef();
      items = List.of(item(ref.getKey()));
      return secret(ref.getName(), items, ref.getOptional()).get(ref.getKey());
    }
    if (source.getConfigMapKeyRef() != null) {
      var ref = source.getConfigMapKeyRef();
      items = List.of(item(ref.getKey()));
      return configMap(ref.getName(), items, ref.getOptional()).get(ref.getKey());
    }
    return field(source.getFieldRef().getFieldPath());
  }

  private static KeyToPath item(String key) {
    return new KeyToPathBuilder().withKey(key).withPath(key).build();
  }

  private Map<String, String> fields(List<DownwardAPIVolumeFile> items) {
    return items.stream()
        .collect(
            Collectors.toMap(
                DownwardAPIVolumeFile::getPath, item -> field(item.getFieldRef().getFieldPath())));
  }

  private String field(String path) {
    return switch (path) {
      case "metadata.name" -> pod.getMetadata().getName();
      case "metadata.namespace" -> namespace;
      case "metadata.uid" -> pod.getMetadata().getUid();
      case "spec.nodeName" -> pod.getSpec().getNodeName();
      case "status.podIP" -> ip;
      default -> throw new IllegalStateException("The test kubelet does not provide " + path);
    };
  }

  private static String expand(String text, Map<String, String> env) {
    return VARIABLE
        .matcher(text)
        .replaceAll(
            match -> Matcher.quoteReplacement(env.getOrDefault(match.group(1), match.group())));
  }

  private String translate(String text) {
    String result = WILDCARD.matcher(text).replaceAll(ip);
    for (VolumeMount mount : spec.getVolumeMounts()) {
      Volume volume = volumeOf(mount);
      boolean persistent =
          volume.getPersistentVolumeClaim() != null || volume.getHostPath() != null;
      // Tests keep their own files under /tmp.
      if (!persistent && !mount.getMountPath().equals("/tmp")) {
        result =
            result.replaceAll(
                "(?<![\\w./-])" + Pattern.quote(mount.getMountPath()) + "(?![\\w.-])",
                Matcher.quoteReplacement(hostPath(mount.getMountPath()).toString()));
      }
    }
    return result;
  }

  private Path hostPath(String containerPath) {
    return dir.resolve(containerPath.substring(1));
  }
}
