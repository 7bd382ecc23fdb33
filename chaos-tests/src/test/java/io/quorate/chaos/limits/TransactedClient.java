package io.quorate.chaos.limits;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A client of a protocol with transactions. */
abstract class TransactedClient extends MessagingClient {
  TransactedClient(Site site) throws IOException {
    super(site);
  }

  /** Begins a transaction with these messages, and returns what commits it. */
  abstract Step begin(List<Ledger.Message> messages) throws IOException;

  /** Fills several transactions, and only then commits them. */
  final void transact(int transactions, int messagesOfEach, int size) throws IOException {
    List<Step> commits = new ArrayList<>();
    for (int i = 0; i < transactions; i++) {
      List<Ledger.Message> messages =
          Stream.generate(() -> site.ledger().newMessage(size, Site.QUEUE))
              .limit(messagesOfEach)
              .toList();
      commits.add(begin(messages));
      commits.add(() -> messages.forEach(site.ledger()::onConfirmed));
    }
    for (Step commit : commits) {
      commit.run();
    }
  }
}
