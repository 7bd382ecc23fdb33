package io.quorate.chaos.limits;

import java.io.IOException;

/** A client of the HTTP API or of the admin API. */
interface ApiClient extends Client {
  /** Reads messages of {@link Site#QUEUE}, and leaves them there. */
  void read(int count) throws IOException;

  void importDefinitions(Bytes json) throws IOException;

  /** Lists connections, channels, consumers and bindings. */
  void list() throws IOException;
}
