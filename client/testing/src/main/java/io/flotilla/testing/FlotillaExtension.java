package io.flotilla.testing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.client.Subscriber;
import io.grpc.ManagedChannel;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Starts a cluster for the tests of a class and injects, into constructors and methods: {@link
 * FlotillaCluster}, {@link FlotillaClient}, {@link Producer}, {@link Admin}, a {@link
 * ManagedChannel} to node 1 for generated stubs, {@link TestNames}, {@link TopicHandle} and {@link
 * Subscriber} with {@link Topic}, {@link GroupHandle} with {@link Group}, and String with {@link
 * Server} or {@link KafkaServers}. Each test method gets its own instances of all of these except
 * the cluster. They are closed after the test.
 *
 * <p>When a test fails, the nodes' folder is kept and its path is printed. With Logback, the nodes'
 * last log lines are printed too. Otherwise nothing is printed, except by another SLF4J provider of
 * the tests. Thread-safe: classes and methods may run in parallel, unless they stop nodes of a
 * cluster that they share.
 */
public final class FlotillaExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {

  static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(FlotillaExtension.class);

  /** What to do with the cluster when the class is done. */
  private static final String END = "end";

  /** The exception of a test that was aborted. Such a test has not failed. */
  private static final String ABORTED = "org.opentest4j.TestAbortedException";

  private static final Map<Class<?>, Function<TestScope, Object>> BY_TYPE =
      Map.of(
          FlotillaCluster.class, TestScope::cluster,
          FlotillaClient.class, TestScope::client,
          Producer.class, TestScope::producer,
          Admin.class, scope -> scope.client().admin(),
          ManagedChannel.class, TestScope::channel,
          TestNames.class, TestScope::names);

  private final int nodes;
  private final boolean fresh;
  private final boolean secure;

  /** The cluster of the running class, or the held one. */
  @GuardedBy("this")
  private @Nullable FlotillaCluster current;

  /** Whether {@link #cluster} has handed that cluster out. */
  @GuardedBy("this")
  private boolean held;

  /** Used by {@link FlotillaTest}, which supplies the settings. */
  FlotillaExtension() {
    this(0, false, false);
  }

  private FlotillaExtension(int nodes, boolean fresh, boolean secure) {
    this.nodes = nodes;
    this.fresh = fresh;
    this.secure = secure;
  }

  /** For a static field with {@code @RegisterExtension}: a cluster of 1, 3 or 5 nodes. */
  public static FlotillaExtension nodes(int nodes) {
    return new FlotillaExtension(nodes, false, false);
  }

  /** The same extension, with a cluster that is not shared with other classes. */
  public FlotillaExtension fresh() {
    return new FlotillaExtension(nodes, true, secure);
  }

  /** The same extension, with a secured cluster: see {@link FlotillaTest#secure}. */
  public FlotillaExtension secure() {
    return new FlotillaExtension(nodes, fresh, true);
  }

  /**
   * The cluster, for static methods such as Spring's {@code @DynamicPropertySource}. Starts it if
   * necessary. From now on, all classes with this extension use that cluster, and it runs until all
   * tests have ended. So a cached application context keeps a valid address.
   */
  public synchronized FlotillaCluster cluster() {
    if (current == null || current.closed()) {
      LogProvider.begin();
      NodeLogs.take();
      current = FlotillaCluster.start(nodes, secure);
    }
    held = true;
    return current;
  }

  /** The addresses of the nodes of {@link #cluster}, {@code host:port,host:port}. */
  public String servers() {
    return cluster().servers();
  }

  /** The value of {@code bootstrap.servers} for Kafka clients of {@link #cluster}. */
  public String kafkaServers() {
    return cluster().kafkaServers();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    LogProvider.begin();
    NodeLogs.take();
    Store store = context.getStore(NAMESPACE);
    boolean asks = context.getRequiredTestClass().getDeclaredAnnotation(FlotillaTest.class) != null;
    if (asks || store.get(FlotillaCluster.class) == null) { // Or it has that of the outer class.
      begin(context, store);
    }
    FlotillaCluster cluster = stored(context, FlotillaCluster.class);
    store.put(TestScope.class, new TestScope(cluster, TestNames.of(context)));
  }

  private synchronized void begin(ExtensionContext context, Store store) {
    FlotillaTest wanted = nodes == 0 ? annotation(context) : null;
    int size = wanted == null ? nodes : wanted.nodes();
    boolean secured = wanted == null ? secure : wanted.secure();
    boolean own = wanted == null ? fresh : wanted.fresh();
    ClusterPool pool = ClusterPool.of(context);
    FlotillaCluster cluster =
        held ? cluster() : own ? FlotillaCluster.start(size, secured) : pool.take(size, secured);
    current = cluster;
    store.put(FlotillaCluster.class, cluster);
    store.put(END, (Runnable) () -> giveBack(cluster, own, pool));
  }

  private synchronized void giveBack(FlotillaCluster cluster, boolean own, ClusterPool pool) {
    if (held) {
      pool.hold(cluster);
    } else if (own) {
      cluster.close();
    } else {
      pool.release(cluster);
    }
  }

  private static FlotillaTest annotation(ExtensionContext context) {
    for (Class<?> type = context.getRequiredTestClass(); ; type = type.getEnclosingClass()) {
      if (type == null) {
        throw new IllegalStateException("write @FlotillaTest, or register FlotillaExtension.nodes");
      }
      FlotillaTest found = type.getAnnotation(FlotillaTest.class);
      if (found != null) {
        return found;
      }
    }
  }

  private static <T> T stored(ExtensionContext context, Class<T> type) {
    T found = context.getStore(NAMESPACE).get(type, type);
    if (found == null) {
      throw new IllegalStateException("FlotillaExtension must be registered in a static field");
    }
    return found;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    Store store = context.getStore(NAMESPACE);
    FlotillaCluster cluster = stored(context, FlotillaCluster.class);
    cluster.check();
    NodeLogs.take(); // Spring Boot resets Logback when it starts.
    store.put(TestScope.class, new TestScope(cluster, TestNames.of(context)));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    end(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    Store store = context.getStore(NAMESPACE);
    try {
      if (store.get(TestScope.class) != null) { // Or the cluster did not start.
        end(context);
      }
    } finally {
      Runnable last = store.remove(END, Runnable.class);
      if (last != null) {
        last.run();
      }
    }
  }

  private static void end(ExtensionContext context) {
    TestScope scope = stored(context, TestScope.class);
    FlotillaCluster cluster = scope.cluster();
    context
        .getExecutionException()
        .filter(failure -> !failure.getClass().getName().equals(ABORTED))
        .ifPresent(failure -> reportFailure(context.getDisplayName(), cluster));
    cluster.startAll();
    scope.close();
    cluster.check();
  }

  private static void reportFailure(String test, FlotillaCluster cluster) {
    cluster.keepFolder();
    List<String> lines = NodeLogs.lines();
    System.err.println("--- flotilla: " + test + " failed; the nodes' last log lines:");
    lines.forEach(System.err::println);
    if (lines.isEmpty()) {
      System.err.println("none captured; this needs ch.qos.logback:logback-classic");
    }
    cluster.down().forEach(node -> System.err.println("--- flotilla: " + node + " was stopped"));
    System.err.println(
        "--- flotilla: the nodes' data is kept in %s; delete it when you are done"
            .formatted(cluster.folder()));
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return BY_TYPE.containsKey(type)
        || (parameter.isAnnotated(Topic.class)
            && (type == TopicHandle.class || type == Subscriber.class))
        || (parameter.isAnnotated(Group.class) && type == GroupHandle.class)
        || ((parameter.isAnnotated(Server.class) || parameter.isAnnotated(KafkaServers.class))
            && type == String.class);
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TestScope scope = stored(context, TestScope.class);
    Class<?> type = parameter.getParameter().getType();
    Function<TestScope, Object> byType = BY_TYPE.get(type);
    if (byType != null) {
      return byType.apply(scope);
    }
    if (type == String.class) {
      return parameter.isAnnotated(KafkaServers.class)
          ? scope.cluster().kafkaServers()
          : scope.cluster().servers();
    }
    if (type == GroupHandle.class) {
      Group wanted = parameter.findAnnotation(Group.class).orElseThrow();
      String name = name(parameter, scope, wanted.value(), wanted.prefixed());
      return new GroupHandle(name, scope.client().admin());
    }
    Topic wanted = parameter.findAnnotation(Topic.class).orElseThrow();
    TopicHandle topic =
        scope.topic(name(parameter, scope, wanted.value(), wanted.prefixed()), wanted);
    return type == TopicHandle.class ? topic : scope.client().subscribe(topic.fromStart().build());
  }

  /** The name of a topic or group in the cluster. */
  private static String name(
      ParameterContext context, TestScope scope, String declared, boolean prefixed) {
    if (!declared.isEmpty()) {
      return prefixed ? scope.names().prefix() + declared : declared;
    }
    Parameter parameter = context.getParameter();
    if (!parameter.isNamePresent()) {
      throw new ParameterResolutionException(
          "compile tests with -parameters, or write (value = \"orders\", prefixed = true)");
    }
    return scope.names().prefix() + parameter.getName();
  }
}
