/** The frame of the stack that called `callee`, which must be running. */
export function callerOf(callee: (...args: never[]) => unknown): string {
  const site: { stack?: string } = {};
  Error.captureStackTrace(site, callee);
  return site.stack?.split('\n')[1] ?? '';
}
