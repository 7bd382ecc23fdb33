package io.quorate.node;

import io.quorate.raftqueue.cluster.backup.repository.Buckets;
import io.quorate.raftqueue.cluster.backup.repository.Store;
import java.io.IOException;

/** Loads the client of S3 when a bucket is first named. The embedded broker lacks that client. */
public final class S3Buckets implements Buckets {
  @Override
  public Store open(String bucket, String prefix) throws IOException {
    try {
      return S3Store.open(bucket, prefix);
    } catch (NoClassDefFoundError e) {
      throw new IOException("a bucket needs all jars of the distribution", e);
    }
  }
}
