// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.util.List;

/** Renders successive versions of a table for {@code --watch}. */
public sealed interface WatchRenderer permits TerminalRenderer, AppendingRenderer {

  void render(List<String> lines);
}
