package io.flotilla.node.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Set;

/**
 * An identity provider of OpenID Connect, whose tokens (JWT) let callers in. Keys {@code
 * security.oidc.*}.
 *
 * @param issuer The provider's URL, exactly as its tokens have it in {@code iss}. Its keys are
 *     found from there. Default: none. Set it to let in who has its tokens.
 * @param audience What tokens must have in {@code aud}. Default flotilla. Set it to the name that
 *     this cluster has at the provider.
 * @param nameClaim The claim that names the user, who is called {@code oidc:} and its value.
 *     Default sub. Set it to a more readable claim only if users cannot change that themselves.
 * @param rolesClaim The claim that lists the user's roles, with dots for one inside another. Each
 *     role is called {@code oidc:} and its value. Default: none. Set it to give rights to the
 *     provider's groups.
 * @param ca PEM file with the CA of the provider's HTTPS. Default: the CAs that Java knows. Set it
 *     for a provider with a private CA.
 */
public record OidcConfig(
    String issuer, String audience, String nameClaim, String rolesClaim, String ca) {

  public static OidcConfig defaults() {
    return new OidcConfig("", "flotilla", "sub", "", "");
  }

  /** Nobody on the network can change what is read from there. */
  public static boolean isSafeUrl(String url) {
    try {
      URI parsed = new URI(url);
      return parsed.getHost() != null
          && ("https".equals(parsed.getScheme())
              || ("http".equals(parsed.getScheme())
                  && Set.of("localhost", "127.0.0.1", "[::1]").contains(parsed.getHost())));
    } catch (URISyntaxException no) {
      return false;
    }
  }

  List<String> validate() {
    return issuer.isEmpty() || isSafeUrl(issuer)
        ? List.of()
        : List.of("security.oidc.issuer must be an https URL");
  }
}
