package io.quorate.raftqueue.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.Charset;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How a certificate names its user. The names are written as RabbitMQ writes them, so that imported
 * users can log in.
 *
 * @param sources in the order in which they are tried
 * @param sanType one of {@link #SAN_TYPES}
 * @param sanIndex counts the alternative names of that type, from 0
 */
public record CertificateNames(List<Source> sources, String sanType, int sanIndex) {

  /** A part of a certificate. */
  public enum Source {
    COMMON_NAME,
    DISTINGUISHED_NAME,
    SUBJECT_ALTERNATIVE_NAME
  }

  private static final int IP = 0x87;

  /** With their tags (RFC 5280, section 4.2.1.6). */
  private static final Map<String, Integer> SAN_TYPES =
      Map.of("dns", 0x82, "ip", IP, "email", 0x81, "uri", 0x86, "other_name", Der.FIRST_OPTION);

  private static final String CN = "2.5.4.3";
  private static final String SAN = "2.5.29.17";

  private static final Map<String, String> KEYWORDS =
      Map.ofEntries(
          entry(CN, "CN"),
          entry("2.5.4.4", "SN"),
          entry("2.5.4.5", "SERIALNUMBER"),
          entry("2.5.4.6", "C"),
          entry("2.5.4.7", "L"),
          entry("2.5.4.8", "ST"),
          entry("2.5.4.10", "O"),
          entry("2.5.4.11", "OU"),
          entry("2.5.4.12", "TITLE"),
          entry("2.5.4.42", "GIVENNAME"),
          entry("2.5.4.43", "INITIALS"),
          entry("2.5.4.44", "GENERATIONQUALIFIER"),
          entry("2.5.4.65", "PSEUDONYM"),
          entry("0.9.2342.19200300.100.1.1", "UID"),
          entry("0.9.2342.19200300.100.1.25", "DC"),
          entry("1.2.840.113549.1.9.1", "EMAILADDRESS"));

  /**
   * The first name that is a user's. If none is, the name in the first source, for the refusal;
   * null if the certificate lacks it.
   */
  @Nullable String findUser(X509Certificate certificate, Predicate<String> isUser) {
    List<String> names = sources.stream().map(source -> name(source, certificate)).toList();
    return names.stream()
        .filter(name -> !name.isEmpty() && isUser.test(name))
        .findFirst()
        .or(() -> names.stream().limit(1).filter(name -> !name.isEmpty()).findFirst())
        .orElse(null);
  }

  /** Empty if there is none. */
  private String name(Source source, X509Certificate certificate) {
    try {
      List<Der> subject = Der.parse(certificate.getSubjectX500Principal().getEncoded()).children();
      return switch (source) {
        case COMMON_NAME -> commonName(subject);
        case DISTINGUISHED_NAME -> distinguishedName(subject);
        case SUBJECT_ALTERNATIVE_NAME -> alternativeName(certificate);
      };
    } catch (IllegalArgumentException | UnknownHostException e) {
      return ""; // Java does not check all parts of a certificate
    }
  }

  private static String commonName(List<Der> subject) {
    return subject.stream()
        .flatMap(part -> part.children().stream())
        .filter(attribute -> attribute.child(0).oid().equals(CN))
        .map(attribute -> text(attribute.child(1)))
        .collect(Collectors.joining(","));
  }

  /** RFC 4514. Java's own form has other keywords, and hexadecimal values for mail addresses. */
  private static String distinguishedName(List<Der> subject) {
    List<String> parts = new ArrayList<>();
    for (Der part : subject) {
      parts.add(
          0,
          part.children().stream()
              .map(CertificateNames::attribute)
              .collect(Collectors.joining("+")));
    }
    return String.join(",", parts);
  }

  private static String attribute(Der attribute) {
    String type = attribute.child(0).oid();
    StringBuilder out = new StringBuilder(KEYWORDS.getOrDefault(type, type)).append('=');
    byte[] value = text(attribute.child(1)).getBytes(UTF_8);
    for (int i = 0; i < value.length; i++) {
      char c = (char) (value[i] & 0xff);
      boolean isSpecial =
          "\"+,;<>\\".indexOf(c) >= 0
              || (c == '#' && i == 0)
              || (c == ' ' && (i == 0 || i == value.length - 1));
      if (c < ' ' || c >= '~') {
        out.append("\\%02X".formatted((int) c));
      } else {
        out.append(isSpecial ? "\\" : "").append(c);
      }
    }
    return out.toString();
  }

  private String alternativeName(X509Certificate certificate) throws UnknownHostException {
    byte[] extension = certificate.getExtensionValue(SAN);
    if (extension == null) {
      return "";
    }
    int tag = SAN_TYPES.getOrDefault(sanType, -1);
    List<Der> names =
        Der.parse(extension).child(0).children().stream().filter(one -> one.tag() == tag).toList();
    if (sanIndex >= names.size()) {
      return "";
    }
    Der name = names.get(sanIndex);
    return switch (tag) {
      case IP -> InetAddress.getByAddress(name.value()).getHostAddress();
      case Der.FIRST_OPTION -> text(name.child(1).child(0));
      default -> text(name);
    };
  }

  private static String text(Der string) {
    Charset charset =
        switch (string.tag()) {
          case 0x14 -> ISO_8859_1; // TeletexString
          case 0x1c -> Charset.forName("UTF-32BE"); // UniversalString
          case 0x1e -> UTF_16BE; // BMPString
          default -> UTF_8;
        };
    return new String(string.value(), charset);
  }
}
