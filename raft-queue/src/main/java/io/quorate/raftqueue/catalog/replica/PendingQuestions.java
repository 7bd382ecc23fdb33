package io.quorate.raftqueue.catalog.replica;

import io.quorate.link.v1.CatalogRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The unanswered questions of this node whether its copy of the catalog is the latest. A question
 * changes nothing, so it may be sent any number of times; the first answer counts. Thread-safe.
 */
final class PendingQuestions {

  private record Question(CatalogRequest request, Runnable ifLatest, Runnable otherwise) {}

  private final Map<Long, Question> byId = new ConcurrentSkipListMap<>();
  private final AtomicLong lastId = new AtomicLong();

  /**
   * Numbers a question. It is pending until its answer, or until {@code caller} completes.
   *
   * @param index of the last change in this node's copy
   */
  CatalogRequest add(
      long index, CompletableFuture<?> caller, Runnable ifLatest, Runnable otherwise) {
    long id = lastId.incrementAndGet();
    CatalogRequest request = CatalogRequest.newBuilder().setId(id).setIsLatestIndex(index).build();
    byId.put(id, new Question(request, ifLatest, otherwise));
    caller.whenComplete((result, failure) -> byId.remove(id));
    return request;
  }

  void onAnswer(long id, boolean isLatest) {
    Question question = byId.remove(id);
    if (question != null) {
      (isLatest ? question.ifLatest() : question.otherwise()).run();
    }
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  List<CatalogRequest> requests() {
    return byId.values().stream().map(Question::request).toList();
  }
}
