/**
 * Runs `work` with a signal that also aborts, with a `TimeoutError`, after the time limit. Unlike
 * that of `AbortSignal.timeout`, its timer ends with the work.
 */
export async function withDeadline<T>(
  signal: AbortSignal,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = new AbortController();
  const expire = (): void =>
    deadline.abort(new DOMException('the time limit was reached', 'TimeoutError'));
  const timer = setTimeout(expire, timeoutMs);
  try {
    return await work(AbortSignal.any([signal, deadline.signal]));
  } finally {
    clearTimeout(timer);
  }
}
