package dev.sluice.app.proxy.reload;

/**
 * Receives the result of every reload except dry runs. May be called on any thread and must not
 * block.
 */
@FunctionalInterface
public interface ReloadListener {

  void onReloadCompleted(ReloadResult result);
}
