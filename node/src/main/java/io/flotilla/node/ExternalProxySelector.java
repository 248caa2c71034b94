package io.flotilla.node;

import io.flotilla.node.config.NodeConfig;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;

/**
 * A proxy that Java's options name ({@code https.proxyHost}) is for the world outside: it is asked
 * for the collectors of metrics and traces, and for the keys of an identity provider. Nodes reach
 * each other directly, by Ratis, too, whose connections know no other way to be told. Thread-safe.
 */
final class ExternalProxySelector extends ProxySelector {

  private final ProxySelector options;
  private final List<String> collectors;

  private ExternalProxySelector(ProxySelector options, List<String> collectors) {
    this.options = options;
    this.collectors = collectors;
  }

  /** For the whole process. */
  static void install(NodeConfig config) {
    ProxySelector options = ProxySelector.getDefault();
    if (options != null) {
      ProxySelector.setDefault(
          new ExternalProxySelector(
              options,
              Stream.of(config.metrics().otlpUrl(), config.tracing().otlpUrl())
                  .filter(url -> !url.isEmpty())
                  .map(url -> URI.create(url).getHost())
                  .toList()));
    }
  }

  @Override
  public List<Proxy> select(URI uri) {
    // Keys of an identity provider may be on any host. Connections to nodes have no path.
    boolean document = uri.getPath() != null && !uri.getPath().isEmpty();
    return document || collectors.contains(uri.getHost())
        ? options.select(uri)
        : List.of(Proxy.NO_PROXY);
  }

  @Override
  public void connectFailed(URI uri, SocketAddress proxy, IOException cause) {
    options.connectFailed(uri, proxy, cause);
  }
}
