package io.quorate.logins;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSimpleBindRequest;
import com.unboundid.ldap.listener.interceptor.InMemoryOperationInterceptor;
import com.unboundid.ldap.sdk.SimpleBindRequest;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.thread.Progress;
import io.quorate.raftqueue.tls.ClientTls;
import io.quorate.raftqueue.tls.OpenSsl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Against the library's own server, which needs no tool. {@code LdapIT} has OpenLDAP. */
@Tag("logins")
@Timeout(120)
class DirectoryTest {

  private static final String PATTERN = "user-dn=uid=${username},ou=people,dc=x";
  private static final String SEARCH =
      "user-base=ou=people,dc=x|bind-dn=cn=service|bind-password=service-secret";
  private static final String ODD = "o'(a)*,b+c\\${dn} \u00e9";

  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private final List<String> binds = new CopyOnWriteArrayList<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final InetAddress loopback = InetAddress.getByName("127.0.0.1");
  private InMemoryDirectoryServer server;

  DirectoryTest() throws IOException {}

  @BeforeEach
  void start() throws Exception {
    catalog.apply(
        1,
        List.of(
            user("operators", null, "administrator"),
            user("staff", null, "management"),
            user("dave", null, "monitoring"),
            user("erin", PasswordHash.ofRandom("own"), "policymaker")));
    server = serve(InMemoryListenerConfig.createLDAPConfig("plain", loopback, 0, null));
    log.start();
    ((Logger) LoggerFactory.getLogger(Directory.class)).addAppender(log);
  }

  @AfterEach
  void stop() {
    ((Logger) LoggerFactory.getLogger(Directory.class)).detachAppender(log);
    server.close();
    assertThat(logged()).doesNotContain("-secret");
  }

  private String logged() {
    synchronized (log) {
      return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList().toString();
    }
  }

  private static CatalogChange user(String name, @Nullable PasswordHash hash, String tag) {
    return new CatalogChange.PutUser(
        new UserDefinition(name, hash, Set.of(tag), Map.of(), Map.of(), UserDefinition.NEW));
  }

  private InMemoryDirectoryServer serve(InMemoryListenerConfig listener) throws Exception {
    InMemoryDirectoryServerConfig config = new InMemoryDirectoryServerConfig("dc=x");
    config.setSchema(null);
    config.setListenerConfigs(listener);
    config.addAdditionalBindCredentials("cn=service", "service-secret");
    config.addInMemoryOperationInterceptor(
        new InMemoryOperationInterceptor() {
          @Override
          public void processSimpleBindRequest(InMemoryInterceptedSimpleBindRequest bind) {
            String name = bind.getRequest().getBindDN();
            binds.add(name);
            if (name.endsWith("@corp")) { // as Active Directory does
              bind.setRequest(
                  new SimpleBindRequest(
                      "uid=" + name.replace("@corp", ",ou=people,dc=x"),
                      bind.getRequest().getPassword().getValue()));
            }
          }
        });
    InMemoryDirectoryServer started = new InMemoryDirectoryServer(config);
    started.add("dn: dc=x", "dc: x");
    started.add("dn: ou=people,dc=x", "ou: people");
    for (String name : List.of("Alice", "bob", "carol", "dave", "erin", "operators", "ca rol")) {
      started.add(
          "dn: uid=" + name + ",ou=people,dc=x",
          "objectClass: person",
          "uid: " + name,
          "principal: " + name + (name.equals("carol") ? "@partner" : "@corp"),
          "mail: " + (name.equals("bob") ? "carol" : "shared"),
          "memberOf: " + (name.equals("bob") ? "CN=Staff, DC=x" : "cn=other,dc=x"),
          "userPassword: " + name.charAt(1) + "-secret");
    }
    String odd = "uid=o'(a)*\\,b\\+c\\\\${dn} \u00e9,ou=people,dc=x";
    started.add("dn: " + odd, "objectClass: person", "uid: " + ODD, "userPassword: '-secret");
    started.add("dn: cn=ops,dc=x", "cn: ops", "member: uid=Alice,ou=people,dc=x", "member: " + odd);
    started.add("dn: cn=staff,dc=x", "cn: staff", "memberUid: carol");
    started.add(
        "dn: cn=all,dc=x", "objectClass: group", "member: cn=ops,dc=x", "member: cn=all,dc=x");
    started.add(
        "dn: dc=other,dc=x",
        "objectClass: referral",
        "ref: ldap://127.0.0.1:" + FreePort.reserve() + "/dc=other");
    started.startListening();
    return started;
  }

  /** Settings are {@code name=value} without {@code ldap.}, with a bar between them. */
  private Directory directory(String given) throws IOException {
    return Objects.requireNonNull(Directory.of(settings(given)));
  }

  private SettingValues settings(String given) {
    String all =
        "servers=ldap://127.0.0.1:%d|start-tls=false|timeout=1m|".formatted(server.getListenPort())
            + "roles=cn=gone,dc=x -> dave; cn=ops,dc=x -> operators; cn=staff,dc=x -> staff|"
            + given;
    SettingValues settings = SettingValues.DEFAULTS;
    for (String line : all.split("\\|", -1)) {
      String[] parts = line.split("=", 2);
      Setting<?> setting =
          LdapSettings.all().stream()
              .filter(one -> one.name().equals("ldap." + parts[0]))
              .findFirst()
              .orElseThrow();
      settings = with(settings, setting, parts[1]);
    }
    return settings;
  }

  private static <T> SettingValues with(SettingValues all, Setting<T> setting, String text) {
    return all.with(setting, setting.type().parse(text));
  }

  private String logIn(Directory directory, String name, String password) {
    return describe(directory.login(new LoginRequest(name, password, "a"), catalog));
  }

  private static String describe(CompletableFuture<Login> result) {
    return result
        .handle(
            (login, failure) -> {
              if (failure != null) {
                return ((RefusedException) RefusedException.cause(failure)).reason().name();
              }
              UserDefinition user = login.user();
              return user == null ? "refused" : user.name() + " " + new TreeSet<>(user.tags());
            })
        .join();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {PATTERN, SEARCH, "user-base=dc=x", "user-base=dc=x|user-dn=${username}@corp"})
  void groupsGiveTheRightsOfTheirRole(String settings) throws Exception {
    Directory directory = directory(settings);
    assertThat(logIn(directory, "aLICE", "l-secret")).isEqualTo("Alice [administrator]");
    assertThat(logIn(directory, "bob", "o-secret")).isEqualTo("bob [management]");
    assertThat(logIn(directory, "bob", "l-secret")).isEqualTo("refused");
    assertThat(logIn(directory, "nobody", "o-secret")).isEqualTo("refused");
    assertThat(logIn(directory, "carol", "a-secret")).isEqualTo("refused");
    assertThat(logged()).contains("'carol' through the directory was refused: it is in no group");
  }

  @ParameterizedTest
  @ValueSource(strings = {PATTERN, SEARCH})
  void aNameIsText(String settings) throws Exception {
    Directory directory = directory(settings);
    assertThat(logIn(directory, ODD, "'-secret")).isEqualTo(ODD + " [administrator]");
    for (String name : List.of("Al*", "*", "Alice)(uid=*", "\\41lice", "Alice,ou=people", "#04")) {
      assertThat(logIn(directory, name, "l-secret")).as(name).isEqualTo("refused");
    }
    Directory forAll = directory(settings + "|roles=* -> staff");
    assertThat(logIn(forAll, "ca rol", "a-secret")).isEqualTo("ca rol [management]");
    assertThat(logIn(forAll, "ca  rol", "a-secret")).isEqualTo("refused");
    assertThat(logIn(forAll, "Erin", "r-secret")).as("the cluster's own").isEqualTo("refused");
  }

  @Test
  void someLoginsNeverReachTheDirectory() throws Exception {
    Directory directory = directory(PATTERN);
    for (String password : List.of("", "\0", "l-secret\0", "x".repeat(2_000))) {
      assertThat(logIn(directory, "Alice", password)).isEqualTo("refused");
    }
    for (String name :
        List.of("", "Alice ", " Alice", "Al\u202eice", "Alice\n", "Alice\0", "x".repeat(256))) {
      assertThat(logIn(directory, name, "l-secret")).isEqualTo("refused");
    }
    assertThat(binds).isEmpty();
    assertThat(log.list).isEmpty();
  }

  @Test
  void theSearchMustFindOneEntryWithThePassword() throws Exception {
    String byMail = "|user-attribute=mail|roles=* -> staff";
    assertThat(logIn(directory(SEARCH + byMail), "shared", "l-secret")).isEqualTo("refused");
    assertThat(logIn(directory(SEARCH + byMail), "carol", "o-secret")).startsWith("carol");
    // carol binds as herself, and the search finds bob
    assertThat(logIn(directory(PATTERN + "|user-base=dc=x" + byMail), "carol", "a-secret"))
        .isEqualTo("refused");
    assertThat(logIn(directory(SEARCH + "|user-filter=(mail=carol)"), "Alice", "l-secret"))
        .isEqualTo("refused");
  }

  @Test
  void rolesAreTakenInTheirOrder() throws Exception {
    String posix = PATTERN + "|group-filter=(memberUid=${username})";
    assertThat(logIn(directory(posix), "carol", "a-secret")).isEqualTo("carol [management]");
    Directory directory = directory(PATTERN + "|roles=cn=ops,dc=x -> missing; * -> staff");
    assertThat(logIn(directory, "carol", "a-secret")).isEqualTo("carol [management]");
    assertThat(logIn(directory, "Alice", "l-secret")).isEqualTo("refused");
    assertThat(logged()).contains("the cluster has no user 'missing'");
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, erin [policymaker]|refused|refused|refused",
    "true, false, erin [policymaker]|refused|dave [monitoring]|refused",
    "false, true, refused|refused|refused|refused",
    "true, true, refused|erin [policymaker]|dave [monitoring]|refused"
  })
  void whoChecksTheUsersOfTheCluster(String clusterUsers, String required, String expected)
      throws Exception {
    LoginBackends logins =
        Backends.of(
            settings(
                PATTERN
                    + "|roles=cn=ops,dc=x -> operators|cluster-users=%s|required=%s"
                        .formatted(clusterUsers, required)));
    List<CompletableFuture<Login>> results =
        Stream.of("erin own", "erin r-secret", "dave a-secret", "operators p-secret")
            .map(login -> login.split(" ", -1))
            .map(
                login ->
                    logins.login(
                        new LoginRequest(login[0], login[1], "a"),
                        catalog,
                        () ->
                            completedFuture(
                                new Login(
                                    login[1].equals("own") ? catalog.user(login[0]) : null,
                                    Login.NEVER))))
            .toList();
    assertThat(results).map(DirectoryTest::describe).containsExactly(expected.split("\\|", -1));
  }

  @Test
  void manyConnectionsOfOneUserAskOnce() throws Exception {
    Directory directory = directory(PATTERN + "|remember=1h");
    List<CompletableFuture<Login>> logins =
        IntStream.range(0, 2_000)
            .mapToObj(i -> directory.login(new LoginRequest("bob", "o-secret", "a"), catalog))
            .toList();
    assertThat(logins).map(DirectoryTest::describe).containsOnly("bob [management]");
    assertThat(binds).hasSize(1);
    assertThat(logIn(directory, "bob", "other")).isEqualTo("refused");

    Directory forgetful = directory(PATTERN + "|remember=0s");
    assertThat(logIn(forgetful, "bob", "o-secret")).startsWith("bob");
    server.delete("uid=bob,ou=people,dc=x");
    assertThat(logIn(forgetful, "bob", "o-secret")).isEqualTo("refused");
  }

  @Test
  void aWrongServiceAccountIsNoWrongPassword() throws Exception {
    Directory directory = directory(SEARCH + "|bind-password=old-secret");
    assertThat(logIn(directory, "bob", "o-secret")).isEqualTo("UNAVAILABLE");
    assertThat(logged()).contains("it refused ldap.bind-dn");
  }

  @Test
  void theNextServerIsAskedIfOneIsDownOrHangs() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, loopback)) {
      Directory directory =
          directory(
              PATTERN
                  + "|timeout=8s|servers=ldap://127.0.0.1:%d,ldap://127.0.0.1:%d,ldap://127.0.0.1:%d"
                      .formatted(
                          silent.getLocalPort(), FreePort.reserve(), server.getListenPort()));
      assertThat(logIn(directory, "bob", "o-secret")).startsWith("bob");
    }
  }

  /** The last server agrees to StartTLS, and says nothing more. */
  @ParameterizedTest
  @CsvSource({"ldap, false, false", "ldaps, true, false", "ldap, true, false", "ldap, true, true"})
  void noWaitIsEndless(String scheme, boolean startsTls, boolean agrees) throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, loopback)) {
      Directory directory =
          directory(
              PATTERN
                  + "|timeout=2s|start-tls=%s|servers=%s://127.0.0.1:%d"
                      .formatted(startsTls, scheme, silent.getLocalPort()));
      CompletableFuture<Login> login =
          directory.login(new LoginRequest("bob", "o-secret", "a"), catalog);
      try (Socket client = silent.accept()) {
        if (agrees) {
          byte id = client.getInputStream().readNBytes(5)[4];
          client
              .getOutputStream()
              .write(new byte[] {48, 12, 2, 1, id, 120, 7, 10, 1, 0, 4, 0, 4, 0});
        }
        assertThat(describe(login)).isEqualTo("UNAVAILABLE");
        client.setSoTimeout(60_000);
        assertThat(client.getInputStream().readAllBytes()).as("until the node closes").isNotEmpty();
      }
      assertThat(directory.questions().values())
          .extracting(one -> one.mark(0))
          .containsOnly(0L, Progress.IDLE);
      assertThat(directory.questions().values())
          .extracting(one -> one.mark(60_000))
          .containsOnly(Progress.IDLE);
      assertThat(directory.login(new LoginRequest("bob", "o-secret", "a"), catalog))
          .as("tries again")
          .isNotDone();
      assertThat(directory.login(new LoginRequest("Alice", "l-secret", "b"), catalog))
          .isCompletedExceptionally();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ldap", "ldaps"})
  void passwordsGoOnlyToAServerWithTheRightCertificate(String scheme, @TempDir Path files)
      throws Exception {
    OpenSsl.run(
        files,
        """
        for name in own foreign; do
          openssl req -x509 -newkey ed25519 -nodes -keyout key -out $name -subj /CN=directory \
            -addext subjectAltName=DNS:localhost
          cat key $name > $name.both
        done
        """);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(new KeyManager[] {ClientTls.keyManager(files.resolve("own.both"))}, null, null);
    try (InMemoryDirectoryServer encrypted =
        serve(
            scheme.equals("ldap")
                ? InMemoryListenerConfig.createLDAPConfig("a", loopback, 0, tls.getSocketFactory())
                : InMemoryListenerConfig.createLDAPSConfig(
                    "a", loopback, 0, tls.getServerSocketFactory(), null))) {
      String given =
          PATTERN
              + "|start-tls=true|ca=%s|servers=%s://localhost:%d"
                  .formatted(files.resolve("own"), scheme, encrypted.getListenPort());
      for (String wrong :
          List.of(given.replace("localhost", "127.0.0.1"), given.replace("/own", "/foreign"))) {
        log.list.clear();
        assertThat(logIn(directory(wrong), "bob", "o-secret")).isEqualTo("UNAVAILABLE");
        assertThat(logged()).contains("is for another host name, or is from an unknown authority");
      }
      assertThat(binds).isEmpty();
      assertThat(logIn(directory(given), "bob", "o-secret")).startsWith("bob");

      Directory renewed = directory(given.replace("/own", "/foreign"));
      Files.move(
          files.resolve("own"), files.resolve("foreign"), StandardCopyOption.REPLACE_EXISTING);
      assertThat(logIn(renewed, "bob", "o-secret")).as("with a new file").startsWith("bob");
    }
  }

  @Test
  void aServerWithoutStartTlsGetsNoPassword() throws Exception {
    assertThat(logIn(directory(PATTERN + "|start-tls=true"), "bob", "o-secret"))
        .isEqualTo("UNAVAILABLE");
    assertThat(binds).isEmpty();
    assertThat(logged()).contains("the server refused StartTLS");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        "user-dn=#expected ldap.user-dn or ldap.user-base",
        "servers=ldap://directory.invalid#would send passwords unencrypted",
        "servers=|required=true#ldap.required needs ldap.servers",
        "roles=#nobody could log in",
        "roles=ops -> staff#ldap.roles: expected a distinguished name",
        "user-dn=${username}@corp#expected ldap.user-base too",
        "user-filter=(a=b)#expected ldap.user-base too",
        "bind-dn=cn=service#belong together",
        "group-filter=(member=${dn}#ldap.group-filter: expected a filter",
        "vhost-query={constant, true}#only one of ldap.roles and ldap.vhost-query",
        "roles=|vhost-query={in_grup, a}#ldap.vhost-query: expected a query",
        "ca=missing#cannot read ldap.ca",
        "certificate=missing#cannot read ldap.certificate"
      })
  void aSettingThatCannotWorkIsNamed(String settings, String expected) {
    assertThatThrownBy(() -> directory(PATTERN + "|" + settings)).hasMessageContaining(expected);
  }

  @Test
  void theSearchLooksForTheFilledInPattern() throws Exception {
    String search = SEARCH + "|roles=* -> staff|user-value=${username}@corp";
    Directory directory = directory(search + "|user-attribute=principal");
    assertThat(logIn(directory, "bob", "o-secret")).isEqualTo("bob [management]");
    assertThat(logIn(directory, "carol@partner", "a-secret")).isEqualTo("refused");
    assertThat(logIn(directory(search), "bob", "o-secret"))
        .as("by a bind with it")
        .startsWith("bob");
    assertThat(logIn(directory(search + ".other"), "bob", "o-secret")).isEqualTo("refused");
    Directory ofDomains =
        directory(search + "|user-attribute=principal|user-value=${ad_user}@${ad_domain}");
    assertThat(logIn(ofDomains, "partner\\carol", "a-secret"))
        .isEqualTo("partner\\carol [management]");
    assertThat(logIn(ofDomains, "corp\\carol", "a-secret")).isEqualTo("refused");
  }

  @Test
  void rolesAddUpAndGroupsNestOnlyOnRequest() throws Exception {
    String roles =
        PATTERN
            + "|roles=cn=a,dc=other,dc=x -> erin; cn=all,dc=x -> dave; cn=ops,dc=x -> operators; * -> staff";
    assertThat(logIn(directory(roles), "Alice", "l-secret")).isEqualTo("Alice [administrator]");
    assertThat(logIn(directory(roles + "|group-base=dc=x"), "Alice", "l-secret"))
        .isEqualTo("Alice [monitoring]");
    assertThat(logIn(directory(roles + "|all-roles=true"), "Alice", "l-secret"))
        .isEqualTo("Alice [administrator, management]");
  }

  @Test
  void eachAddressOfAServerIsTried() throws Exception {
    InetAddress[] addresses = {InetAddress.getByName("127.0.0.2"), loopback};
    LdapServers servers = new LdapServers(settings(PATTERN), host -> addresses);
    String found =
        servers.ask(
            System.nanoTime() + TimeUnit.MINUTES.toNanos(1),
            connection -> connection.getEntry("cn=all,dc=x").getDN());
    assertThat(found).isEqualTo("cn=all,dc=x");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '`',
      textBlock =
          """
          {in_group, "cn=${vhost},dc=x"}#ops#true
          {in_group, "cn=${vhost},dc=x"}#all#false
          {in_group_nested, "cn=${vhost},dc=x"}#all#true
          {'not', {in_group, "cn=${vhost},dc=x"}}#staff#true
          {'not', {in_group, "cn=${vhost},dc=x"}}#gone#false
          {'or', [{in_group, "cn=a,dc=other,dc=x"}, {exists, "${user_dn}"}]}#a#true
          {'and', [{constant, false}, {constant, true}]}#a#false
          {exists, "uid=${vhost},dc=x"}#bob,ou=people#false
          {equals, "${vhost}", {attribute, "${user_dn}", "mail"}}#shared#true
          {match, "${username}", "^${vhost}"}#Al#true
          {match, "${username}", "^${vhost}"}#.*#false
          {for, [{vhost, <<"a">>, {constant, true}}]}#a#true
          {for, [{vhost, <<"a">>, {constant, true}}]}#b#false
          """)
  void aQueryDecides(String query, String vhost, boolean expected) throws Exception {
    Directory directory = directory(PATTERN + "|roles=|group-base=dc=x|vhost-query=" + query);
    Login login = directory.login(new LoginRequest("Alice", "l-secret", "a"), catalog).join();
    assertThat(login.enter(List.of(vhost)).join().permissions().containsKey(vhost))
        .isEqualTo(expected);
  }
}
