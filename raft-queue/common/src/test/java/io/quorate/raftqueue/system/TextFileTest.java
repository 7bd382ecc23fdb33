package io.quorate.raftqueue.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TextFileTest {

  @Test
  void readsUtf8WithAndWithoutAMark(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("a.conf");
    for (String text : List.of("", "a", "name = Käse 😀\r\nnext\n")) {
      assertThat(TextFile.read(Files.writeString(file, text))).isEqualTo(text);
      assertThat(TextFile.read(Files.writeString(file, "\uFEFF" + text))).isEqualTo(text);
    }
  }

  @Test
  void refusesOtherFormsOfUnicodeWithAndWithoutAMark(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("password");
    for (String name : List.of("UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")) {
      for (String text : List.of("apple\n", "\uFEFFapple\n", "apple\nKäse")) {
        Files.write(file, text.getBytes(Charset.forName(name)));
        assertThatThrownBy(() -> TextFile.read(file))
            .as(name)
            .hasMessageStartingWith(file + ", line 1: the text is not UTF-8");
      }
    }
  }

  @Test
  void skipsTheMarksOfJoinedFiles() throws IOException {
    byte[] joined = "\uFEFFa\r\n\uFEFFb\uFEFF\n".getBytes(StandardCharsets.UTF_8);
    assertThat(TextFile.decode(joined, StandardCharsets.UTF_8)).isEqualTo("a\r\nb\uFEFF\n");
  }

  @Test
  void namesTheLineOfAnotherEncoding(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("a.conf");
    Files.write(file, "a\r\nb\r\nä".getBytes(StandardCharsets.ISO_8859_1));
    assertThatThrownBy(() -> TextFile.read(file))
        .hasMessage(file + ", line 3: the text is not UTF-8 (byte 0xE4). Save or send it as UTF-8");
  }

  @Test
  void namesWhatIsInPlaceOfTheFile(@TempDir Path directory) {
    Path missing = directory.resolve("missing");
    assertThatThrownBy(() -> TextFile.read(missing)).hasMessage(missing + ": no such file");
    assertThatThrownBy(() -> TextFile.read(directory))
        .hasMessageStartingWith(directory + ": expected a file, got a directory");
  }
}
