// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Names the configuration key of a record component whose own name differs from it. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface ConfigKey {

  /** Returns the key, or the keys of nested mappings separated by dots. */
  String value();
}
