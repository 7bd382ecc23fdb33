package io.quorate.raftqueue.api.catalog;

/** The names of a virtual host that begin with a text, which may be empty. */
public record NameRange(String vhost, String prefix) {

  public boolean contains(QueueDefinition queue) {
    return queue.vhost().equals(vhost) && queue.name().startsWith(prefix);
  }
}
