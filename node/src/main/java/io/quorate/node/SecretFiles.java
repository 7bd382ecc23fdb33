package io.quorate.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.bridge.BridgeSettings;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.config.Settings;
import io.quorate.raftqueue.settings.Setting;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the files of a configuration that show a secret to all users of the machine. */
final class SecretFiles {

  private static final Pattern LINE_OF_FILE = Pattern.compile("(.*) line [0-9]+");
  private static final String PRIVATE_KEY = "PRIVATE KEY-----";
  private static final int MAX_FILES = 100;

  /** An export of definitions has its users near the beginning. */
  private static final int MAX_BYTES = 1 << 20;

  private final Set<Path> exposed = new TreeSet<>();

  private SecretFiles() {}

  /** One line for each such file. */
  static List<String> warnings(Configuration configuration) {
    SecretFiles files = new SecretFiles();
    for (Setting<?> setting : Settings.all()) {
      Matcher origin = LINE_OF_FILE.matcher(String.valueOf(configuration.origin(setting)));
      if (setting.secret() && origin.matches()) {
        files.check(Path.of(origin.group(1)), text -> true);
      }
    }
    configuration.files().forEach(file -> files.check(file, text -> text.contains(PRIVATE_KEY)));
    files.checkEach(
        configuration.get(NodeSettings.DEFINITIONS_FILE), text -> text.contains("\"password"));
    files.checkEach(
        configuration.get(BridgeSettings.FILES),
        text -> text.contains(PRIVATE_KEY) || !text.contains("CERTIFICATE-----"));
    return files.exposed.stream()
        .map(
            file ->
                "all users of this machine can read %s, which has a secret: give it to the node's user or group, and run chmod o-r on it"
                    .formatted(file))
        .toList();
  }

  /** Checks a file, or the files of a directory. */
  private void checkEach(String name, Predicate<String> isSecret) {
    if (name.isEmpty()) {
      return;
    }
    try (Stream<Path> files = Files.list(Path.of(name))) {
      files.limit(MAX_FILES).forEach(file -> check(file, isSecret));
    } catch (IOException e) {
      check(Path.of(name), isSecret);
    }
  }

  private void check(Path file, Predicate<String> isSecret) {
    try {
      if (Files.isRegularFile(file) && isOpenToAll(file.toRealPath())) {
        try (InputStream in = Files.newInputStream(file)) {
          if (isSecret.test(new String(in.readNBytes(MAX_BYTES), ISO_8859_1))) {
            exposed.add(file);
          }
        }
      }
    } catch (IOException | UnsupportedOperationException ignored) {
      // Whoever needs the file says why it cannot be read. Not every file system has modes.
    }
  }

  private static boolean isOpenToAll(Path file) throws IOException {
    for (Path above = file.getParent(); above != null; above = above.getParent()) {
      if (!Files.getPosixFilePermissions(above).contains(PosixFilePermission.OTHERS_EXECUTE)) {
        return false;
      }
    }
    return Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
  }
}
