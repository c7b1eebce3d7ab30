/**
 * What the instances of a deterministic binding did with their timers and refusals. That something
 * never happened is known only when all shards are merged, so this is plain data.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';

export interface Conduct {
  /** The longest delay of a timer that was next to fire when its instance stopped. */
  pendingTimerMs: number;
  /** The longest delay of a timer that fired. */
  firedTimerMs: number;
  /** For each action of code with a store, the ways in which its calls ended. */
  readonly endings: Record<string, number>;
}

/** The bits of `Conduct.endings`. */
export const endings = { refusedAtOnce: 1, refusedLater: 2, takenLater: 4 } as const;

/** Delays within this factor of each other may be those of one timer with jitter. */
const jitterFactor = 2;

export const emptyConduct = (): Conduct => ({ pendingTimerMs: 0, firedTimerMs: 0, endings: {} });

export function noteEnding(conduct: Conduct, action: string, ending: number): void {
  conduct.endings[action] = (conduct.endings[action] ?? 0) | ending;
}

export function mergeConduct(parts: readonly Conduct[]): Conduct {
  const total = emptyConduct();
  for (const part of parts) {
    total.pendingTimerMs = Math.max(total.pendingTimerMs, part.pendingTimerMs);
    total.firedTimerMs = Math.max(total.firedTimerMs, part.firedTimerMs);
    for (const [action, ending] of Object.entries(part.endings)) noteEnding(total, action, ending);
  }
  return total;
}

export function conductGaps(conduct: Conduct): Gap[] {
  const { pendingTimerMs, firedTimerMs } = conduct;
  const gaps = Object.entries(conduct.endings)
    .filter(([, ending]) => ending === (endings.refusedAtOnce | endings.takenLater))
    .map(([name]) => {
      const text = `${name} is asynchronous, but every refusal came before it called the store`;
      return gap('guard-in-binding', text, { name });
    });
  if (pendingTimerMs <= jitterFactor * firedTimerMs) return gaps;
  const text = `the code set a timer of ${pendingTimerMs} ms, which never fired`;
  const next = 'Give the spec an action for the passing of time, and bind it to runtime.advance.';
  return [...gaps, gap('unfired-timers', text, { next })];
}
