/** The signals that end a command. */
const endSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const handlers = new Set<() => void>();
let suspensions = 0;

function listen(method: 'on' | 'off', some: Iterable<() => void>): void {
  for (const handler of some) for (const name of endSignals) process[method](name, handler);
}

/** Returns the function that removes the handler. */
export function onEndSignal(handler: () => void): () => void {
  handlers.add(handler);
  if (suspensions === 0) listen('on', [handler]);
  return () => {
    handlers.delete(handler);
    listen('off', [handler]);
  };
}

/**
 * Lets a signal end the process at once during `work`. A handler cannot run while user code blocks
 * the thread, so Ctrl-C would otherwise be ignored.
 */
export async function withDefaultSignals<T>(work: () => Promise<T>): Promise<T> {
  if (suspensions++ === 0) listen('off', handlers);
  try {
    return await work();
  } finally {
    if (--suspensions === 0) listen('on', handlers);
  }
}
