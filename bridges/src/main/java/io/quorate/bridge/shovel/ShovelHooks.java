package io.quorate.bridge.shovel;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Parcel;
import io.quorate.frontend.message.PropertyNames;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What a shovel does to its messages, and its deletion at the end. */
final class ShovelHooks implements Hooks {

  private static final String SHOVELLED = "x-shovelled";

  /**
   * @param revision of the parameter
   * @param properties replace those of each message
   * @param route the queues and exchanges for the header {@code x-shovelled}; null for no header
   */
  record Definition(
      long revision,
      Map<String, Object> properties,
      @Nullable Map<String, String> route,
      boolean addsTimestamp)
      implements Hooks.Factory {

    @Override
    public Hooks create(Context context, BridgeSpec spec) {
      return new ShovelHooks(context, spec.key(), this);
    }
  }

  private final Context context;
  private final BridgeSpec.Key key;
  private final Definition definition;
  private Map<String, String> details = Map.of();
  private Map<String, Object> hop = Map.of();

  private ShovelHooks(Context context, BridgeSpec.Key key, Definition definition) {
    this.context = context;
    this.key = key;
    this.definition = definition;
  }

  @Override
  public void onOpen(String sourceUri, String destinationUri) {
    details = Map.of("src_uri", sourceUri, "dest_uri", destinationUri);
    hop = new LinkedHashMap<>();
    hop.put("shovelled-by", context.broker().clusterName());
    hop.put("shovel-type", "dynamic");
    hop.put("shovel-name", key.name());
    hop.put("shovel-vhost", key.vhost());
    hop.put("src-uri", sourceUri);
    hop.put("dest-uri", destinationUri);
    if (definition.route != null) {
      hop.putAll(definition.route);
    }
  }

  @Override
  public boolean keepsUnroutable() {
    return true;
  }

  @Override
  public boolean keepsSource() {
    return true;
  }

  @Override
  public Polling polling() {
    return Polling.IF_AUTO_DELETE;
  }

  @Override
  public Map<String, String> details() {
    return details;
  }

  @Override
  public boolean rewrite(Parcel parcel) {
    if (!definition.properties.isEmpty()) {
      Map<String, Object> properties = PropertyNames.decode(parcel.properties());
      properties.putAll(definition.properties);
      parcel.setProperties(PropertyNames.encode(properties));
    }
    if (definition.route != null || definition.addsTimestamp) {
      parcel.editHeaders(this::addHeaders);
    }
    return true;
  }

  private void addHeaders(Map<String, @Nullable Object> headers) {
    if (definition.route != null) {
      List<@Nullable Object> hops = new ArrayList<>(List.of(hop));
      if (headers.get(SHOVELLED) instanceof List<?> earlier) {
        hops.addAll(earlier);
      }
      headers.put(SHOVELLED, hops);
    }
    if (definition.addsTimestamp) {
      headers.put("x-shovelled-timestamp", System.currentTimeMillis() / 1_000);
    }
  }

  @Override
  public CompletableFuture<Boolean> onFinished() {
    return context
        .broker()
        .changeCatalog(
            new CatalogChange.DeleteParameter(
                key.vhost(), key.kind(), key.name(), definition.revision))
        .thenApply(deleted -> true);
  }
}
