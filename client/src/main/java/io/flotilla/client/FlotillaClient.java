package io.flotilla.client;

import io.flotilla.certs.NodeTls;
import io.flotilla.certs.NodeTrust;
import io.flotilla.certs.SavedLogin;
import io.flotilla.certs.TlsKeys;
import io.flotilla.client.internal.ClientParts;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.Address;
import io.flotilla.client.internal.connection.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A connection to a cluster: knows its servers and hands out {@link Producer}, {@link Subscriber},
 * {@link GroupConsumer} and {@link Admin}, which share its connections. Connects lazily: the first
 * call says whether anybody is there. Thread-safe; one client serves a process.
 */
public final class FlotillaClient implements AutoCloseable {

  private final List<String> servers;
  private final ClientParts parts;
  private final Credentials credentials;

  private FlotillaClient(Builder builder) {
    this.servers = builder.servers.stream().map(Address::toString).toList();
    this.credentials = credentials(builder, servers);
    this.parts =
        new ClientParts(
            builder.servers,
            new ClientParts.Settings(
                builder.clientName,
                credentials,
                builder.requestTimeout,
                builder.connectTimeout,
                builder.routeToLeaders,
                builder.onSkipped));
  }

  private static Credentials credentials(Builder builder, List<String> servers) {
    SavedLogin saved =
        builder.useSavedLogin && builder.trust == null
            ? SavedLogin.find(System.getenv(), servers)
            : null;
    if (saved == null || saved.isOpen()) {
      return new Credentials(builder.trust, builder.keys, builder.token, null);
    }
    LoggerFactory.getLogger(FlotillaClient.class)
        .info("using a saved login folder={}", saved.folder());
    return Credentials.of(saved);
  }

  /**
   * Connects to {@code host:port,host:port}; any node of the cluster will do. These are for the
   * first contact: the client learns of the other nodes then, and goes on when the given ones are
   * gone. It waits for a cluster that is about to start, each call as long as it may take. It uses
   * the {@linkplain Builder#useSavedLogin saved login} of these servers, if there is one.
   */
  public static FlotillaClient connect(String servers) {
    return builder(servers).build();
  }

  /** As {@link #connect}, with settings. */
  public static Builder builder(String servers) {
    return new Builder(servers);
  }

  /** Settings for a client of other servers that trusts the same CA, and is the same user. */
  public Builder sameUser(String otherServers) {
    Builder other = new Builder(otherServers).useSavedLogin(false);
    other.trust = credentials.trust();
    other.keys = credentials.keys();
    other.token = credentials.token();
    return other;
  }

  /** A producer with the default options. */
  public Producer producer() {
    return producer(ProducerOptions.defaults());
  }

  /** A producer; close it to send what it holds. */
  public Producer producer(ProducerOptions options) {
    Arguments.notNull("options", options);
    return parts.producer(options);
  }

  /**
   * Begins reading. Blocks until the cluster has said where, at most for the request timeout; if it
   * could not, {@link Subscriber#poll} tries again as long as it may take, and then says why not.
   */
  public Subscriber subscribe(SubscribeOptions options) {
    Arguments.notNull("options", options);
    return parts.subscribe(options);
  }

  /**
   * Takes part in a consumer group. Joins in the background; what keeps it from joining, {@link
   * GroupConsumer#poll} says. While no server can be reached it goes on trying.
   */
  public GroupConsumer join(GroupOptions options) {
    Arguments.notNull("options", options);
    return parts.join(options);
  }

  /** Topics and the cluster. */
  public Admin admin() {
    return parts.admin();
  }

  /** Users, and what they may do. */
  public Access access() {
    return parts.access();
  }

  /** The servers given at the beginning, as {@code host:port}. */
  public List<String> servers() {
    return servers;
  }

  /**
   * Closes producers, subscribers and group consumers, then the connections. Fails as {@link
   * Producer#close} does when events were given up.
   */
  @Override
  public void close() {
    parts.close();
  }

  /** Settings of a client. */
  public static final class Builder {
    private final List<Address> servers;
    private String clientName = "";
    private @Nullable NodeTrust trust;
    private @Nullable TlsKeys keys;
    private @Nullable Supplier<String> token;
    private Duration requestTimeout = Duration.ofSeconds(30);
    private Duration connectTimeout = ChronoUnit.FOREVER.getDuration();
    private boolean useSavedLogin = true;
    private boolean routeToLeaders = true;
    private Consumer<SkippedEvents> onSkipped = what -> {};

    private Builder(String servers) {
      Arguments.notNull("servers", servers);
      this.servers = Address.parseAll(servers);
    }

    /** Shown in the servers' logs beside the client's version. */
    public Builder clientName(String name) {
      Arguments.notNull("name", name);
      this.clientName = name;
      return this;
    }

    /**
     * Encrypts all connections, and talks to nodes alone that the cluster's CA has certified.
     * Default: that of a {@linkplain #useSavedLogin saved login}, or else no encryption.
     *
     * @param ca a PEM file with the CA's certificate: {@code flotilla certs ca} writes it. It is
     *     read again when it changes.
     * @throws IllegalArgumentException when the file cannot be used
     */
    public Builder trust(Path ca) {
      Arguments.notNull("ca", ca);
      return trust(NodeTrust.of(ca));
    }

    /** As {@link #trust(Path)}, for who has read the CA already. */
    public Builder trust(NodeTrust nodes) {
      Arguments.notNull("nodes", nodes);
      this.trust = nodes;
      return this;
    }

    /**
     * Proves who this client is by a certificate of the nodes' {@code security.user-ca}. Both PEM
     * files are read again when they change. Needs {@link #trust}. If there is a token, too, the
     * token counts.
     *
     * @param key RSA or ECDSA, in PKCS#8, without a password
     * @throws IllegalArgumentException when the files cannot be used
     */
    public Builder certificate(Path certificate, Path key) {
      Arguments.notNull("certificate", certificate);
      Arguments.notNull("key", key);
      this.keys = TlsKeys.of(certificate, key);
      return this;
    }

    /**
     * Is an administrator by a node's certificate and key, as commands on a node's machine are.
     *
     * @param who as the audit log is to name the caller
     */
    public Builder administrator(NodeTls node, String who) {
      this.keys = node.keys();
      return trust(node.trust()).token(() -> NodeTls.KEY_HOLDER + who);
    }

    /**
     * Proves who this client is. Asked for again at each call, so that a token can be replaced
     * while the program runs. Needs {@link #trust}: a token is never sent without encryption.
     */
    public Builder token(Supplier<String> source) {
      Arguments.notNull("source", source);
      this.token = source;
      return this;
    }

    /**
     * True (the default): a client without {@link #trust} uses the login that {@code flotilla
     * login} or {@code flotilla up --secure} has saved for one of its servers. {@link #build} looks
     * for it in {@code flotilla/logins} of {@code XDG_CONFIG_HOME} or {@code ~/.config}. False:
     * only what the program gives counts.
     */
    public Builder useSavedLogin(boolean use) {
      this.useSavedLogin = use;
      return this;
    }

    /** How long a call of {@link Admin} may take, retries included; 30 s. */
    public Builder requestTimeout(Duration timeout) {
      Arguments.duration("requestTimeout", timeout, Duration.ofMillis(1));
      this.requestTimeout = timeout;
      return this;
    }

    /**
     * How long a call looks for a server while none can be reached, before it fails with {@link
     * FlotillaClientException.Kind#UNREACHABLE}. Default: as long as the call itself may take, for
     * the nodes may be about to start. Short where somebody sits and waits; each server is tried
     * once even so, for 3 s at most.
     */
    public Builder connectTimeout(Duration timeout) {
      Arguments.duration("connectTimeout", timeout, Duration.ZERO);
      this.connectTimeout = timeout;
      return this;
    }

    /**
     * True (the default): learn where leaders are and talk to them. False: everything goes through
     * the given servers, for example when only a load balancer can be reached.
     */
    public Builder routeToLeaders(boolean route) {
      this.routeToLeaders = route;
      return this;
    }

    /**
     * Told of events that cannot be read, beside a warning in the log, whoever of this client
     * reads. Called by the reading thread, which must not be held up.
     */
    public Builder onSkipped(Consumer<SkippedEvents> told) {
      Arguments.notNull("told", told);
      this.onSkipped = told;
      return this;
    }

    public FlotillaClient build() {
      if ((token != null || keys != null) && trust == null) {
        throw new IllegalStateException(
            "a certificate or a token needs encryption: call trust(ca), too");
      }
      return new FlotillaClient(this);
    }
  }
}
