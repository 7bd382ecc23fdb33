package io.quorate.node.http;

import io.netty.handler.codec.http.HttpRequest;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;

/** Chooses what the sender of a request gets at a path. It must not block. */
@FunctionalInterface
public interface Route {

  /**
   * @param from the address of the client
   * @param to the address that it has connected to
   */
  CompletableFuture<PageSource> choose(
      HttpRequest request, InetSocketAddress from, InetSocketAddress to);

  /** The same for everybody. */
  static Route open(PageSource source) {
    return (request, from, to) -> CompletableFuture.completedFuture(source);
  }
}
