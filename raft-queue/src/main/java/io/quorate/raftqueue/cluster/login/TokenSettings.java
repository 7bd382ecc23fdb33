package io.quorate.raftqueue.cluster.login;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;

/** Settings of logins with tokens (OAuth 2). */
public final class TokenSettings {

  private static final SettingGroup GROUP = new SettingGroup();
  private static final String TEXT = "a text, or nothing";

  public static final Setting<String> ISSUER =
      GROUP.declare(
          "oauth.issuer",
          ValueTypes.text(TEXT, ".*"),
          "",
          "Issuer of the tokens (JWT) that clients can send as their password. If it is "
              + "empty, tokens are not accepted.");

  public static final Setting<String> AUDIENCE =
      GROUP.declare(
          "oauth.audience",
          ValueTypes.text(TEXT, ".*"),
          "quorate",
          "Audience that tokens must have. The scopes of tokens must begin with this word"
              + " too, as in quorate.read:VHOST/NAME.");

  public static final Setting<String> KEYS =
      GROUP.declare(
          "oauth.keys",
          ValueTypes.text("an https URL or a path", ".*"),
          "",
          "The issuer's public keys: a JSON Web Key Set.");

  public static final Setting<String> USER_CLAIM =
      GROUP.declare(
          "oauth.user-claim",
          ValueTypes.text("the name of a claim", ".+"),
          "sub",
          "Claim of the token that is the user name.");

  public static final Setting<String> SCOPE_CLAIM =
      GROUP.declare(
          "oauth.scope-claim",
          ValueTypes.text("the name of a claim", ".+"),
          "scope",
          "Claim that holds the scopes, as a list or as a string with spaces between the "
              + "scopes.");

  private TokenSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
