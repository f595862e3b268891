package dev.sluice.app.reload;

/**
 * Receives the result of every reload except dry runs. May be called on any thread and must not
 * block.
 */
@FunctionalInterface
public interface ReloadListener {

  void reloaded(ReloadResult result);
}
