package io.quorate.raftqueue.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Checks the certificates of clients and servers alike, without their names. */
final class PeerTrustManager extends X509ExtendedTrustManager {

  /** Accepts or refuses a certificate. */
  interface Check {
    /**
     * Returns if the other side is accepted.
     *
     * @param chain its certificate, then those of its issuers; null or empty without any
     */
    void require(X509Certificate @Nullable [] chain, String type) throws CertificateException;
  }

  private final Check check;
  private final Supplier<X509Certificate[]> issuers;

  /**
   * @param issuers of the certificates that the other side may present; any if empty
   */
  PeerTrustManager(Check check, Supplier<X509Certificate[]> issuers) {
    this.check = check;
    this.issuers = issuers;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check.require(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
      throws CertificateException {
    check.require(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    check.require(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check.require(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
      throws CertificateException {
    check.require(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    check.require(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return issuers.get();
  }
}
