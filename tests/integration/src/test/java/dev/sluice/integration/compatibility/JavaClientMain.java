// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Implements the protocol in {@code tools/audit/clients/README.md} with whichever Java client is on
 * the class path. The rate is fixed, and values are not padded.
 */
public final class JavaClientMain {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final PrintStream EVENTS = System.out;
  private static final CountDownLatch STOPPED = new CountDownLatch(1);

  private JavaClientMain() {}

  public static void main(String[] args) throws Exception {
    System.setOut(System.err); // Keeps the log out of the events.
    var commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    var task = JSON.readTree(commands.readLine());
    Thread.ofPlatform().daemon().start(() -> awaitStop(commands));
    EVENTS.println(event("started").put("version", libraryVersion()));
    var topic = task.path("topic").asText();
    switch (task.path("role").asText()) {
      case "admin" -> createTopic(task, topic);
      case "producer" -> produce(task, topic);
      default -> consume(task, topic);
    }
    EVENTS.println(event("done"));
  }

  private static String libraryVersion() throws IOException {
    try (var in = Admin.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      var properties = new Properties();
      properties.load(in);
      return properties.getProperty("version");
    }
  }

  private static void awaitStop(BufferedReader commands) {
    try {
      if (commands.readLine() != null) {
        STOPPED.countDown();
        return;
      }
    } catch (IOException _) {
      // The test has exited.
    }
    Runtime.getRuntime().halt(3);
  }

  private static void createTopic(JsonNode task, String topic) throws Exception {
    try (var admin = Admin.create(config(task))) {
      admin.createTopics(List.of(new NewTopic(topic, 3, (short) 3))).all().get();
    }
  }

  private static void produce(JsonNode task, String topic) throws Exception {
    long intervalMs = 1000 / task.path("rate").asLong();
    try (var producer =
        new KafkaProducer<>(config(task), new StringSerializer(), new StringSerializer())) {
      for (long next = 0; !STOPPED.await(intervalMs, TimeUnit.MILLISECONDS); next++) {
        long sequence = next;
        var value = task.path("producer").asText() + " " + sequence + " ";
        EVENTS.println(event("sent").put("seq", sequence));
        var _ =
            producer.send(
                new ProducerRecord<>(topic, "k" + sequence % 101, value),
                (_, error) ->
                    EVENTS.println(
                        error == null
                            ? event("acked").put("seq", sequence)
                            : event("exception").put("text", error.toString())));
      }
    }
  }

  private static void consume(JsonNode task, String topic) throws IOException {
    var config = config(task);
    config.put("group.id", task.path("client").asText());
    config.put("auto.offset.reset", "earliest");
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (STOPPED.getCount() > 0) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          EVENTS.println(
              event("consumed").put("partition", record.partition()).put("value", record.value()));
        }
      }
    }
  }

  private static Map<String, Object> config(JsonNode task) throws IOException {
    var config = new HashMap<String, Object>();
    config.put("bootstrap.servers", task.path("bootstrap").asText());
    config.put("client.id", task.path("client").asText());
    var security = task.path("security");
    if (security.has("ca")) {
      config.put("security.protocol", "SSL");
      config.put("ssl.truststore.type", "PEM");
      config.put("ssl.truststore.location", security.path("ca").asText());
    }
    if (security.has("certificate")) {
      config.put("ssl.keystore.type", "PEM");
      config.put("ssl.keystore.certificate.chain", read(security.path("certificate")));
      config.put("ssl.keystore.key", read(security.path("key")));
    }
    if (security.has("mechanism")) {
      config.put("security.protocol", "SASL_SSL");
      config.put("sasl.mechanism", security.path("mechanism").asText());
      config.put("sasl.client.callback.handler.class", JaasCallbackHandler.class);
      config.put(
          "sasl.jaas.config",
          "org.apache.kafka.common.security.scram.ScramLoginModule required username=%s password=%s;"
              .formatted(security.path("user"), security.path("password")));
    }
    return config;
  }

  private static String read(JsonNode path) throws IOException {
    return Files.readString(Path.of(path.asText()));
  }

  private static ObjectNode event(String name) {
    return JSON.createObjectNode().put("event", name);
  }

  /** Replaces the default handler, which needs a JDK older than 24 before Kafka 3.9.1. */
  public static final class JaasCallbackHandler implements AuthenticateCallbackHandler {
    private Map<String, ?> options = Map.of();

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
      options = entries.getFirst().getOptions();
    }

    @Override
    public void handle(Callback[] callbacks) {
      for (var callback : callbacks) {
        switch (callback) {
          case NameCallback name -> name.setName(String.valueOf(options.get("username")));
          case PasswordCallback password ->
              password.setPassword(String.valueOf(options.get("password")).toCharArray());
          default -> {}
        }
      }
    }

    @Override
    public void close() {}
  }
}
