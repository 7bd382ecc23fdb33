package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.bridge.amqp10.SizeInquiry;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * RabbitMQ's {@code max_message_size}. A migration takes it over as a limit of each virtual host,
 * so that a publisher that moves is not refused.
 *
 * @param whyAssumed null if RabbitMQ has told it; otherwise it is the default of its release
 */
record SizeLimit(long bytes, @Nullable String whyAssumed) {
  private static final long DEFAULT_OF_3 = 128 << 20;
  private static final long DEFAULT_OF_4 = 16 << 20;
  private static final int REPLY_SECONDS = 10;

  /** Blocks. */
  static SizeLimit of(Context context, Migration migration) {
    if (!migration.terms().isVersion4()) {
      return new SizeLimit(DEFAULT_OF_3, "RabbitMQ 3 does not show it");
    }
    BridgeUri uri = context.network().choose(migration.rabbit().urisOf(migration.vhosts().get(0)));
    try {
      long told = Blocking.await(SizeInquiry.ask(context, uri), REPLY_SECONDS);
      return new SizeLimit(Math.min(told, LargeBodies.MAX_BYTES), null);
    } catch (IOException e) {
      return new SizeLimit(DEFAULT_OF_4, "RabbitMQ has not shown it (" + e.getMessage() + ")");
    }
  }

  /** It only raises limits. */
  void takeOver(Context context, Export export, Obstacles obstacles) {
    Catalog catalog = context.broker().catalog();
    SettingValues settings = context.frontend().settings();
    List<String> all =
        export.section("vhosts").stream().map(vhost -> vhost.path("name").asText()).toList();
    all.forEach(name -> export.keepLimit(catalog.vhost(name), VhostDefinition.MAX_MESSAGE_BYTES));
    List<String> lower =
        all.stream()
            .filter(name -> AmqpSettings.maxBodyBytes(settings, catalog.vhost(name)) < bytes)
            .toList();
    List<String> names = lower.stream().map(name -> "vhost '" + name + "'").toList();
    if (catalog.membership().level() < Release.LEVEL_5
        || AmqpSettings.maxInlineBytes(settings) < LargeBodies.MAX_INLINE_BYTES) {
      obstacles.warn(
          names,
          ("clients can publish only %d bytes here, and %d in RabbitMQ. A larger limit needs feature"
                  + " level 5, and amqp.max-message-bytes of at least 16MiB")
              .formatted(AmqpSettings.maxInlineBytes(settings), bytes));
    } else {
      lower.forEach(
          name ->
              export.addLimit(name, catalog.vhost(name), VhostDefinition.MAX_MESSAGE_BYTES, bytes));
      obstacles.warn(
          names,
          "the migration sets the limit max-message-bytes to %d, as RabbitMQ's max_message_size"
              .formatted(bytes));
    }
    if (whyAssumed != null) {
      obstacles.warn(
          List.of("max_message_size"),
          ("%s, so its default of %d bytes is assumed. If it is higher, run: quorate vhost set NAME"
                  + " --limit max-message-bytes=SIZE")
              .formatted(whyAssumed, bytes));
    }
  }
}
