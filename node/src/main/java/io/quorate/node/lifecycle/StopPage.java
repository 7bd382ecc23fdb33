package io.quorate.node.lifecycle;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.quorate.node.http.Page;
import io.quorate.node.http.PageSource;
import io.quorate.node.http.PageWorker;
import io.quorate.node.http.Route;
import io.quorate.raftqueue.api.access.ClientOrigin;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Says whether this node may stop: 200 if it may, 503 while it has to wait, and 409 if queues stop
 * with it however long it waits. With {@code turn=true} the request also takes the {@link
 * StopTurn}. That holds up the other nodes, so only a client on this machine may ask for it.
 */
public record StopPage(Health health, PageWorker worker) implements Route {

  @Override
  public CompletableFuture<PageSource> choose(
      HttpRequest request, InetSocketAddress from, InetSocketAddress to) {
    var query = new QueryStringDecoder(request.uri()).parameters();
    boolean wantsTurn = List.of("true").equals(query.get("turn"));
    boolean isHttp10 = request.protocolVersion().equals(HttpVersion.HTTP_1_0);
    ClientOrigin origin =
        new ClientOrigin(from, to, ClientOrigin.showsProxy(isHttp10, request.headers()));
    StopTurn turn = health.stopTurn();
    if (query.size() > (wantsTurn ? 1 : 0)) {
      return fixed(Page.text(400, "invalid query: expected none, or turn=true"));
    } else if (wantsTurn && !origin.isLocal()) {
      return fixed(Page.text(403, "cannot take the turn: expected a client on the node's machine"));
    } else if (turn == null) { // The node has no part in any majority yet.
      return fixed(page(new StopTurn.Advice(StopTurn.Answer.MAY_STOP, List.of())));
    }
    return wantsTurn
        ? turn.begin().thenApply(attempt -> worker.guard(any -> page(turn.decide(attempt))))
        : turn.advise().thenApply(advice -> worker.guard(any -> page(advice.get())));
  }

  private static CompletableFuture<PageSource> fixed(Page page) {
    return completedFuture(query -> page);
  }

  private static Page page(StopTurn.Advice advice) {
    String reasons = String.join("\n", advice.reasons());
    return switch (advice.answer()) {
      case MAY_STOP -> Page.text(200, "may stop");
      case WAIT -> Page.text(503, "needed\n" + reasons);
      case NO_WAIT_HELPS -> Page.text(409, "needed, and no wait helps\n" + reasons);
    };
  }
}
