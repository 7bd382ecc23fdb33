package io.quorate.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Messages whose body, ids and routing key can be told in any file, and the search for them. */
final class Secrets {
  private static final Pattern TRACE = Pattern.compile("<<([a-z]+)-(body|id|correlation|key)");

  private Secrets() {}

  static String id(String name, int number) {
    return "<<" + name + "-id" + number;
  }

  static String body(String name, int number, int padding) {
    return "<<" + name + "-body" + number + ".".repeat(padding);
  }

  static String key(String name) {
    return "<<" + name + "-key";
  }

  /** Does not wait for the confirm. */
  static void publish(
      Channel channel, String exchange, String key, String name, int number, int padding)
      throws IOException {
    BasicProperties properties =
        new BasicProperties.Builder()
            .messageId(id(name, number))
            .correlationId("<<" + name + "-correlation")
            .build();
    channel.basicPublish(exchange, key, properties, body(name, number, padding).getBytes(UTF_8));
  }

  /** What the files have of the messages with these names, as "name part in path". */
  static Set<String> find(Path directory, Set<String> names) throws IOException {
    Set<String> found = new TreeSet<>();
    File[] files = directory.toFile().listFiles();
    if (files == null) {
      throw new NoSuchFileException(directory.toString());
    }
    for (File file : files) {
      if (file.isDirectory()) {
        found.addAll(find(file.toPath(), names));
      } else if (!file.getName().endsWith("lock")) { // closing it would release the node's lock
        Matcher trace = TRACE.matcher(new String(Files.readAllBytes(file.toPath()), ISO_8859_1));
        while (trace.find()) {
          if (names.contains(trace.group(1))) {
            found.add(trace.group(1) + " " + trace.group(2) + " in " + file);
          }
        }
      }
    }
    return found;
  }

  /** A search counts only if no file has gone meanwhile, since its content may have moved. */
  private static void awaitFound(Path directory, Set<String> names, Consumer<Set<String>> check) {
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofSeconds(1))
        .pollDelay(Duration.ZERO)
        .ignoreException(NoSuchFileException.class)
        .untilAsserted(() -> check.accept(find(directory, names)));
  }

  /** Waits until a file in a directory of this name has a part of a message. */
  static void awaitStored(Path directory, String name, String part, String place) {
    awaitFound(
        directory,
        Set.of(name),
        found ->
            assertThat(found)
                .anyMatch(
                    one ->
                        one.startsWith(name + " " + part + " ")
                            && one.contains(File.separator + place + File.separator)));
  }

  static void awaitErased(Path directory, String... names) {
    awaitFound(directory, Set.of(names), found -> assertThat(found).isEmpty());
  }
}
