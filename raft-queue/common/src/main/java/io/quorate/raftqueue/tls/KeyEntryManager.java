package io.quorate.raftqueue.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Presents one certificate, which can change between handshakes. */
final class KeyEntryManager extends X509ExtendedKeyManager {

  /** A private key with the certificates that belong to it, its own first. */
  record Entry(PrivateKey key, X509Certificate[] chain) {}

  private static final String ALIAS = "quorate";

  private final Supplier<Entry> entry;

  KeyEntryManager(Supplier<Entry> entry) {
    this.entry = entry;
  }

  /**
   * @param type of the key that the handshake asks for, such as EC or RSASSA-PSS
   */
  private @Nullable String aliasFor(String type) {
    return type.startsWith(entry.get().key().getAlgorithm()) ? ALIAS : null;
  }

  @Override
  public String[] getClientAliases(String type, Principal @Nullable [] issuers) {
    return new String[] {ALIAS};
  }

  @Override
  public String chooseClientAlias(
      String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return ALIAS;
  }

  @Override
  public String chooseEngineClientAlias(
      String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
    return ALIAS;
  }

  @Override
  public String[] getServerAliases(String type, Principal @Nullable [] issuers) {
    return new String[] {ALIAS};
  }

  @Override
  public @Nullable String chooseServerAlias(
      String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return aliasFor(type);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
    return aliasFor(type);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return entry.get().chain();
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return entry.get().key();
  }
}
