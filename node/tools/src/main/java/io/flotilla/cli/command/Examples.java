package io.flotilla.cli.command;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Two or three example command lines that work unchanged. Help shows them before the options. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Examples {
  String[] value();

  /** Lines that explain the command further. Help shows them after the options. */
  String[] notes() default {};

  /** Related commands, listed under "see also". */
  String[] seeAlso() default {};
}
