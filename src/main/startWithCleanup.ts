/**
 * Starts a service that consists of several components.
 *
 * Invariant: If a component fails to start, those already started are closed, because any of them
 * would keep the process alive.
 */

/** Registers a cleanup callback. Call it as soon as the component has started. */
export type OnClose = (cleanup: () => unknown) => void;

/**
 * Runs `start`, and returns a handle that runs the cleanup callbacks in reverse order, even if some
 * fail.
 */
export async function startWithCleanup(
  start: (onClose: OnClose) => Promise<void>,
): Promise<{ readonly close: () => Promise<void> }> {
  const cleanups: (() => unknown)[] = [];
  const close = async (): Promise<void> => {
    try {
      await cleanups.pop()?.();
    } finally {
      if (cleanups.length > 0) await close();
    }
  };
  try {
    await start((cleanup) => cleanups.push(cleanup));
  } catch (error) {
    // Report the startup error rather than an error from the cleanup.
    await close().catch(() => undefined);
    throw error;
  }
  return { close };
}
