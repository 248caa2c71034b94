package io.flotilla.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a test class that uses a cluster. The cluster is started in this process, once for all
 * classes with the same settings. {@link FlotillaExtension} lists what can be injected.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(FlotillaExtension.class)
public @interface FlotillaTest {

  /** How many nodes: 1, 3 or 5. */
  int nodes() default 1;

  /** Whether the class has a cluster of its own, started before and closed after it. */
  boolean fresh() default false;

  /**
   * Whether connections are encrypted, and callers need a token. Injected objects have
   * administrator rights. Use {@link FlotillaCluster#caFile} for your own clients.
   */
  boolean secure() default false;
}
