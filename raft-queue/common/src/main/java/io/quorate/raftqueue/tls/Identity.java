package io.quorate.raftqueue.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the certificate of a private key, and puts its issuers in order. */
final class Identity {

  private Identity() {}

  /**
   * Reads the files.
   *
   * @param issuers has further certificates, of which only the missing issuers are taken
   */
  static KeyEntryManager.Entry read(
      Path certificate, Path key, KeyFile.Password password, @Nullable Path issuers)
      throws IOException {
    List<X509Certificate> given = KeyFile.read(certificate, password).certificates();
    PrivateKey secret = KeyFile.read(key, password).privateKey();
    Optional<X509Certificate> next =
        given.stream().filter(one -> PrivateKeys.isPair(secret, one)).findFirst();
    if (next.isEmpty()) {
      throw new IOException(
          "%s: the private key does not belong to the certificate of '%s' in %s"
              .formatted(key, given.get(0).getSubjectX500Principal(), certificate));
    }
    List<X509Certificate> further =
        issuers == null ? List.of() : KeyFile.read(issuers).certificates();
    List<X509Certificate> chain = new ArrayList<>();
    while (next.isPresent()) {
      chain.add(next.get());
      next =
          findIssuer(chain, given.stream())
              .or(() -> findIssuer(chain, further.stream().filter(one -> !isIssuer(one, one))));
    }
    // the others stay: a client may need them for the way to another root
    return new KeyEntryManager.Entry(
        secret,
        Stream.concat(chain.stream(), given.stream()).distinct().toArray(X509Certificate[]::new));
  }

  /** A bundle can have an expired certificate of an authority beside its renewal. */
  private static Optional<X509Certificate> findIssuer(
      List<X509Certificate> chain, Stream<X509Certificate> candidates) {
    return candidates
        .filter(one -> !chain.contains(one) && isIssuer(one, chain.get(chain.size() - 1)))
        .max(Comparator.comparing(one -> one.getNotAfter().toInstant()));
  }

  private static boolean isIssuer(X509Certificate issuer, X509Certificate of) {
    if (!issuer.getSubjectX500Principal().equals(of.getIssuerX500Principal())) {
      return false;
    }
    try {
      of.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
