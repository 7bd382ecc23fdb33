package io.quorate.raftqueue.cluster.backup.repository;

import java.io.IOException;

/** Opens the places that begin with {@code s3://}. The node's jar provides this service. */
public interface Buckets {
  /**
   * @param prefix of all keys; it is empty or ends with a slash
   */
  Store open(String bucket, String prefix) throws IOException;
}
