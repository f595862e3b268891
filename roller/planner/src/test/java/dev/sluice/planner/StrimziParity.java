package dev.sluice.planner;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a test that covers a behavior of Strimzi's {@code KafkaRoller}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface StrimziParity {

  /** The checklist items that the test covers. */
  String[] value();

  /**
   * The intentional difference from Strimzi and its reason, or empty if the behavior is the same.
   */
  String difference() default "";
}
