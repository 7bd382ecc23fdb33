package io.quorate.logins;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueType;
import io.quorate.raftqueue.settings.ValueTypes;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Settings of logins with tokens (OAuth 2). */
public final class TokenSettings {

  private static final SettingGroup GROUP = new SettingGroup();
  private static final String TEXT = "a text, or nothing";

  private static final ValueType<String> PARAMETERS =
      ValueTypes.text("NAME=VALUE&... as in a URL, or nothing", "|[^=&#\\s]+=[^#\\s]*");

  private static final String CLAIMS = "names of claims with commas between them";
  private static final String SIGNATURES =
      "RS256,RS384,RS512,PS256,PS384,PS512,ES256,ES384,ES512,EdDSA";

  public static final Setting<String> ISSUER =
      GROUP.declare(
          "oauth.issuer",
          ValueTypes.text(TEXT, ".*"),
          "",
          "Issuer of the tokens (JWT) that clients can send as their password. If it is "
              + "empty, tokens are accepted only with oauth.verify-issuer = false.");

  public static final Setting<String> VERIFY_ISSUER =
      GROUP.declare(
          "oauth.verify-issuer",
          ValueTypes.oneOf("true", "false"),
          "true",
          "Whether the claim iss must be oauth.issuer, or the name in its discovery document.");

  public static final Setting<String> REQUIRED =
      GROUP.declare(
          "oauth.required",
          ValueTypes.oneOf("true", "false"),
          "false",
          "Whether the passwords of all users are refused.");

  public static final Setting<String> AUDIENCE =
      GROUP.declare(
          "oauth.audience",
          ValueTypes.text(TEXT, ".*"),
          "quorate",
          "Audience that tokens must have.");

  public static final Setting<String> VERIFY_AUDIENCE =
      GROUP.declare(
          "oauth.verify-audience",
          ValueTypes.oneOf("true", "false"),
          "true",
          "Whether the claim aud is checked.");

  public static final Setting<String> KEYS =
      GROUP.declare(
          "oauth.keys",
          ValueTypes.text("an https URL or a path", ".*"),
          "",
          "The issuer's public keys: a JSON Web Key Set, or a PEM file. If it is empty, they are"
              + " found through the issuer's discovery document.");

  public static final Setting<Map<String, Path>> SIGNING_KEYS =
      GROUP.declare(
          "oauth.signing-keys",
          pairs("ID=FILE", "=", ",", Path::of),
          "",
          "Further files with keys, for tokens whose header kid is ID.");

  public static final Setting<String> DISCOVERY_PATH =
      GROUP.declare(
          "oauth.discovery-path",
          ValueTypes.text("the end of a URL", "\\S+"),
          ".well-known/openid-configuration",
          "Where the discovery document is, below oauth.issuer.");

  public static final Setting<String> CA =
      GROUP.declare(
          "oauth.ca",
          ValueTypes.optionalPath(),
          "",
          "File with the authority of the issuer's server, in place of those that Java trusts.");

  public static final Setting<List<String>> ALGORITHMS =
      GROUP.declare(
          "oauth.algorithms",
          ValueTypes.list("algorithms with commas between them", TokenSettings::parseAlgorithm),
          SIGNATURES,
          "Accepted signatures. HS256, HS384 and HS512 need a secret JSON Web Key in a file.");

  public static final Setting<String> USER_CLAIM =
      GROUP.declare(
          "oauth.user-claim",
          ValueTypes.text(CLAIMS, ".+"),
          "sub,client_id",
          "The first of these claims that a token has is the user name.");

  public static final Setting<String> SCOPE_CLAIM =
      GROUP.declare(
          "oauth.scope-claim",
          ValueTypes.text(CLAIMS, ".+"),
          "scope",
          "Claims that hold scopes, as a list or as a string with spaces. A path such as"
              + " realm_access.roles names a claim inside another.");

  public static final Setting<String> SCOPE_PREFIX =
      GROUP.declare(
          "oauth.scope-prefix",
          ValueTypes.text(TEXT, ".*"),
          "{audience}.",
          "What scopes must begin with, as in quorate.read:VHOST/NAME.");

  public static final Setting<Map<String, List<String>>> SCOPE_ALIASES =
      GROUP.declare(
          "oauth.scope-aliases",
          pairs("ALIAS -> SCOPE SCOPE", "->", ";", scopes -> List.of(scopes.split("\\s+", -1))),
          "",
          "Scopes, with their prefix, that a role or a group in a token stands for.");

  public static final Setting<String> CLIENT_ID =
      GROUP.declare(
          "oauth.client-id",
          ValueTypes.text(TEXT, ".*"),
          "",
          "Name of the web console at the issuer. It turns on single sign-on (OpenID Connect).");

  public static final Setting<String> CLIENT_SECRET =
      GROUP.declare(
          new Setting<>(
              "oauth.client-secret",
              ValueTypes.text(TEXT, ".*"),
              "",
              "Secret of oauth.client-id, unless that is a public client.",
              true));

  public static final Setting<String> SCOPES =
      GROUP.declare(
          "oauth.scopes",
          ValueTypes.text("scopes with spaces between them", ".+"),
          "openid profile",
          "Scopes for which the console asks. Some issuers renew a login only with"
              + " offline_access.");

  public static final Setting<String> LOGIN_PARAMETERS =
      GROUP.declare(
          "oauth.login-parameters",
          PARAMETERS,
          "",
          "Further parameters for the issuer's login page, such as audience=quorate.");

  public static final Setting<String> TOKEN_PARAMETERS =
      GROUP.declare(
          "oauth.token-parameters",
          PARAMETERS,
          "",
          "Further parameters for the console's requests for tokens.");

  public static final Setting<String> METADATA_URL =
      GROUP.declare(
          "oauth.metadata-url",
          ValueTypes.text("an https URL, or nothing", "\\S*"),
          "",
          "Discovery document for single sign-on, if it is not that of oauth.issuer.");

  public static final Setting<String> PASSWORD_FORM =
      GROUP.declare(
          "oauth.password-form",
          ValueTypes.oneOf("true", "false"),
          "true",
          "Whether the console offers a login by password beside single sign-on.");

  private static String parseAlgorithm(String name) {
    String known = SIGNATURES + ",HS256,HS384,HS512";
    if (!List.of(known.split(",", -1)).contains(name)) {
      throw new IllegalArgumentException("expected one of %s, got '%s'".formatted(known, name));
    }
    return name;
  }

  private static <T> ValueType<Map<String, T>> pairs(
      String form, String inside, String between, Function<String, T> value) {
    return new ValueType<>() {
      @Override
      public Map<String, T> parse(String text) {
        Map<String, T> all = new HashMap<>();
        for (String pair : text.split(between, -1)) {
          if (pair.isBlank()) {
            continue;
          }
          String[] parts = pair.split(inside, 2);
          if (parts.length != 2 || parts[0].isBlank() || parts[1].isBlank()) {
            throw new IllegalArgumentException(
                "expected %s, got '%s'".formatted(form, pair.strip()));
          }
          if (all.put(parts[0].strip(), value.apply(parts[1].strip())) != null) {
            throw new IllegalArgumentException("'%s' is given twice".formatted(parts[0].strip()));
          }
        }
        return Map.copyOf(all);
      }

      @Override
      public String description() {
        return form + between + " ...";
      }
    };
  }

  private TokenSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
