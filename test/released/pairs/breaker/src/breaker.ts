export interface Breaker {
  failures: number;
  open: boolean;
}

export const closed: Breaker = { failures: 0, open: false };

export function succeed(breaker: Breaker): Breaker | undefined {
  return breaker.open ? undefined : closed;
}

export function fail(breaker: Breaker): Breaker | undefined {
  if (breaker.open) return undefined;
  const failures = breaker.failures + 1;
  return { failures, open: failures >= 3 };
}

export function reset(breaker: Breaker): Breaker | undefined {
  return breaker.open ? closed : undefined;
}
