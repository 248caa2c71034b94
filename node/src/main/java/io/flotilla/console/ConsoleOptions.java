package io.flotilla.console;

import io.flotilla.certs.NodeTls;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Options of the console.
 *
 * @param node the node that serves it
 * @param version of its software
 * @param server where that node answers clients, as {@code host:port}; asked for when first needed
 * @param hosts names by which browsers may call it, beside localhost and numeric addresses
 * @param actions whether it may change anything
 * @param tls of a node that wants to know its callers: browsers have to log in; null: nobody has to
 * @param logins asked for each request, where browsers have to log in
 */
public record ConsoleOptions(
    int node,
    String version,
    Supplier<String> server,
    List<String> hosts,
    boolean actions,
    @Nullable NodeTls tls,
    LoginCheck logins) {

  /** Decides who may use the console. */
  @FunctionalInterface
  public interface LoginCheck {
    /** Throws a {@code Refusal} unless this user may, whose browser is at this address. */
    void check(String name, String token, String address);
  }

  public ConsoleOptions {
    hosts = List.copyOf(hosts);
  }
}
