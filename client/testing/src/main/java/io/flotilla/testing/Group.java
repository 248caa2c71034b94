package io.flotilla.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a {@link GroupHandle} parameter: a consumer group that is private to this test. It exists
 * once a consumer has joined it under {@link GroupHandle#name}. Within a test, the same name means
 * the same group.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Group {

  /** Its name without the test's prefix; empty: the parameter's name. */
  String value() default "";
}
