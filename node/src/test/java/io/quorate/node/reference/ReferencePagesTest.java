package io.quorate.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The pages in docs/reference say what the code says. */
class ReferencePagesTest {
  private static final Path DOCS = Path.of("..", "docs");

  @Test
  void theCommandsAreCurrent() throws IOException {
    assertCurrent("commands.md", CommandsPage.write());
  }

  @Test
  void theRoutesAreCurrent() throws IOException {
    assertCurrent("routes.md", RoutesPage.write(Files.readString(DOCS.resolve("openapi.json"))));
  }

  @Test
  void theArgumentsAreCurrent() throws IOException {
    assertCurrent("arguments.md", ArgumentsPage.write());
  }

  private static void assertCurrent(String name, Page page) throws IOException {
    Path file = DOCS.resolve("reference").resolve(name);
    if (Boolean.getBoolean("docs.update")) {
      Files.writeString(file, page.toString());
    }
    assertThat(file)
        .as("the page is generated; run with -Ddocs.update=true to write it anew")
        .hasContent(page.toString());
  }
}
