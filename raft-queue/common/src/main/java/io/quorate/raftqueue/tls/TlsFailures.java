package io.quorate.raftqueue.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.regex.Pattern;
import javax.crypto.BadPaddingException;
import javax.net.ssl.SSLException;

/** Says why TLS with a client has failed, in words for the node's log. */
public final class TlsFailures {

  private static final Pattern REFUSAL =
      Pattern.compile("(?i)alert: (unknown_ca|\\w*certificate\\w*)");

  private static final String REFUSED =
      "this node's certificate, which may have expired, or have another host name or authority than the client expects";

  private TlsFailures() {}

  public static String describe(SSLException failure) {
    Throwable cause = failure.getCause();
    // Java wraps some causes in an exception that only says "Unexpected exception".
    String message =
        String.valueOf((cause instanceof GeneralSecurityException ? cause : failure).getMessage());
    // This module does not know Netty. The message would show what the client has sent.
    if (failure.getClass().getSimpleName().equals("NotSslRecordException")) {
      return "the client does not use TLS";
    } else if (cause instanceof CertificateException) {
      return "the client's certificate has expired, is not meant for clients, or is not from"
          + " tls.client-ca within tls.client-depth";
    } else if (cause instanceof BadPaddingException) {
      // Older Javas cannot read the unencrypted alert by which OpenSSL refuses it in TLS 1.3.
      return "the client probably refuses " + REFUSED;
    }
    return REFUSAL.matcher(message).find() ? "the client refuses " + REFUSED : message;
  }
}
