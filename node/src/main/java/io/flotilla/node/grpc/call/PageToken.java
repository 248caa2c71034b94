package io.flotilla.node.grpc.call;

import io.flotilla.node.model.FlotillaException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * The pagination token of lists that are sorted by name: it holds the name after which a page
 * begins. Stateless.
 */
public final class PageToken {

  private static final int SIZE_MAX = 1_000;
  private static final int SIZE_DEFAULT = 100;
  private static final String FORM = "1:";

  private PageToken() {}

  /** The effective page size. A requested size of 0 means the default. */
  public static int size(int asked) {
    FieldChecks.zeroTo("page_size", asked, SIZE_MAX);
    return asked == 0 ? SIZE_DEFAULT : asked;
  }

  /** The token of the page that begins after a name. */
  public static String behind(String name) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString((FORM + name).getBytes(StandardCharsets.UTF_8));
  }

  /** The name after which the page begins; empty for the first page. */
  public static String name(String token) {
    if (token.isEmpty()) {
      return "";
    }
    try {
      String content = new String(Base64.getUrlDecoder().decode(token), StandardCharsets.UTF_8);
      if (content.startsWith(FORM)) {
        return content.substring(FORM.length());
      }
    } catch (IllegalArgumentException e) {
      throw foreign();
    }
    throw foreign();
  }

  private static FlotillaException foreign() {
    return FlotillaException.invalid("page_token was not returned by this list call");
  }
}
