// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Lists all that a journal can hold, because an example omits optional fields and constants. */
final class JournalLayout {

  private final SortedSet<String> lines = new TreeSet<>();

  /** Progress is never stored. */
  private final Set<Class<?>> seen = new HashSet<>(Set.of(Progress.class));

  private JournalLayout() {}

  /** Returns a line for each field and constant. A line omits class names, which are not stored. */
  static String describe() {
    var layout = new JournalLayout();
    layout.add("entry", JournalEntry.class);
    layout.add("managedConfigs", ManagedConfigs.class);
    return String.join("\n", layout.lines) + "\n";
  }

  private void add(String path, Type type) {
    if (type instanceof ParameterizedType generic) {
      for (Type argument : generic.getActualTypeArguments()) {
        add(path, argument);
      }
      return;
    }
    Class<?> raw = (Class<?>) type;
    if (!raw.getPackageName().startsWith("dev.sluice")) {
      lines.add(path + ": " + raw.getSimpleName());
    } else if (!seen.add(raw)) {
      lines.add(path);
    } else if (raw.isEnum()) {
      for (Object constant : raw.getEnumConstants()) {
        lines.add(path + " = " + ((Enum<?>) constant).name());
      }
    } else if (raw.isRecord()) {
      for (var component : raw.getRecordComponents()) {
        add(path + "." + component.getName(), component.getGenericType());
      }
    } else {
      for (Class<?> alternative : raw.getPermittedSubclasses()) {
        add(path, alternative);
      }
    }
  }
}
