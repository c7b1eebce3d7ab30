/** How long ago something was, for what must not be taken for younger than it is. */
import type { Clock } from './clock.ts';

export interface BothClocks {
  readonly clock: Clock;
  /** Of the wall clock. */
  readonly nowMs: () => number;
}

/** The wall clock may be set back, and the other one stands still while a machine sleeps. */
export function ageFromNow({ clock, nowMs }: BothClocks): () => number {
  const sinceMs = clock.nowMs();
  const sinceWallMs = nowMs();
  return () => Math.max(clock.nowMs() - sinceMs, nowMs() - sinceWallMs);
}
