package io.quorate.node;

import io.quorate.raftqueue.cluster.backup.repository.Store;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/** The objects of a bucket below a prefix. The client repeats what S3 asks it to repeat. */
final class S3Store implements Store {

  private static final int ATTEMPTS = 6;

  /** The pauses double from a second on, so the attempts outlast the restart of a server. */
  private static final int FIRST_PAUSES_PER_TIMEOUT = 60;

  /** A call ends before the repository gives it up. */
  private static final int TIMEOUTS_PER_CALL = 4;

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final S3Client client;
  private final String bucket;
  private final String prefix;

  private S3Store(S3Client client, String bucket, String prefix) {
    this.client = client;
    this.bucket = bucket;
    this.prefix = prefix;
  }

  /** The SDK finds the credentials, the region and the server, as all tools of AWS do. */
  static Store open(String bucket, String prefix) throws IOException {
    return open(S3Client::builder, ATTEMPT_TIMEOUT, bucket, prefix);
  }

  /**
   * @param builders each has the same credentials, region and server
   */
  static Store open(
      Supplier<S3ClientBuilder> builders, Duration attemptTimeout, String bucket, String prefix)
      throws IOException {
    try {
      S3Client client = build(builders.get(), attemptTimeout, false);
      // Other servers seldom have a host name for each bucket.
      if (client.serviceClientConfiguration().endpointOverride().isPresent()) {
        client.close();
        client = build(builders.get(), attemptTimeout, true);
      }
      return new S3Store(client, bucket, prefix);
    } catch (SdkException | IllegalArgumentException e) {
      throw failure(e);
    }
  }

  /** Many servers refuse the checksums and chunks of the SDK's defaults, but all know MD5. */
  private static S3Client build(
      S3ClientBuilder builder, Duration attemptTimeout, boolean isPathStyle) {
    BackoffStrategy pauses =
        BackoffStrategy.exponentialDelayHalfJitter(
            attemptTimeout.dividedBy(FIRST_PAUSES_PER_TIMEOUT), attemptTimeout);
    return builder
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(attemptTimeout))
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(
            S3Configuration.builder()
                .chunkedEncodingEnabled(false)
                .pathStyleAccessEnabled(isPathStyle)
                .build())
        .overrideConfiguration(
            settings ->
                settings
                    .apiCallAttemptTimeout(attemptTimeout)
                    .apiCallTimeout(attemptTimeout.multipliedBy(TIMEOUTS_PER_CALL))
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(ATTEMPTS)
                            .backoffStrategy(pauses)
                            .throttlingBackoffStrategy(pauses)
                            .circuitBreakerEnabled(false)
                            .build()))
        .build();
  }

  @Override
  public List<Entry> list(String folder) throws IOException {
    String start = prefix + folder;
    List<Entry> entries = new ArrayList<>();
    try {
      for (ListObjectsV2Response page :
          client.listObjectsV2Paginator(
              request -> request.bucket(bucket).prefix(start).delimiter("/"))) {
        for (S3Object object : page.contents()) {
          // Consoles make a folder as an empty object with its name.
          if (!object.key().equals(start)) {
            entries.add(
                new Entry(
                    object.key().substring(start.length()), object.size(), object.lastModified()));
          }
        }
        for (CommonPrefix below : page.commonPrefixes()) {
          String name = below.prefix().substring(start.length(), below.prefix().length() - 1);
          entries.add(new Entry(name, 0, Instant.EPOCH));
        }
      }
    } catch (SdkException | UncheckedIOException e) {
      throw failure(e);
    }
    return entries;
  }

  @Override
  public void put(String name, byte[] data, int length) throws IOException {
    String md5 = Md5Utils.md5AsBase64(new ByteArrayInputStream(data, 0, length));
    try {
      client.putObject(
          request -> request.bucket(bucket).key(prefix + name).contentMD5(md5),
          RequestBody.fromContentProvider(
              () -> new ByteArrayInputStream(data, 0, length), length, "application/octet-stream"));
    } catch (SdkException | UncheckedIOException e) {
      throw failure(e);
    }
  }

  @Override
  public ByteBuffer read(String name, long offset, int length) throws IOException {
    String range = "bytes=" + offset + "-" + (offset + length - 1);
    try {
      return ByteBuffer.wrap(
          client
              .getObjectAsBytes(request -> request.bucket(bucket).key(prefix + name).range(range))
              .asByteArrayUnsafe());
    } catch (NoSuchKeyException e) {
      throw new NoSuchFileException(name);
    } catch (SdkException | UncheckedIOException e) {
      if (e instanceof S3Exception refusal && refusal.statusCode() == RANGE_NOT_SATISFIABLE) {
        return ByteBuffer.allocate(0);
      }
      throw failure(e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      client.deleteObject(request -> request.bucket(bucket).key(prefix + name));
    } catch (NoSuchKeyException e) {
      // S3 itself reports success, and some other servers do not.
    } catch (SdkException | UncheckedIOException e) {
      throw failure(e);
    }
  }

  private static IOException failure(RuntimeException cause) {
    return new IOException(
        cause instanceof S3Exception refusal
            ? "the server answers %d %s".formatted(refusal.statusCode(), reason(refusal))
            : String.valueOf(cause.getMessage()),
        cause);
  }

  /** Java's HTTP client drops the text of a refusal that comes before a large object is sent. */
  private static String reason(S3Exception refusal) {
    AwsErrorDetails details = refusal.awsErrorDetails();
    String reason =
        details.errorCode() == null
            ? "without a reason; see its log, and the rights and the quota of the bucket"
            : details.errorCode() + ": " + details.errorMessage();
    return details
        .sdkHttpResponse()
        .firstMatchingHeader("x-amz-bucket-region")
        .map(region -> "%s (the bucket's AWS_REGION is %s)".formatted(reason, region))
        .orElse(reason);
  }

  @Override
  public void close() {
    client.close();
  }
}
