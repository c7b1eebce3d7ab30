/** Collects the failures of a replay, and their exceptions. */
import type { Failure, FailureKind, FailureReport } from '../../results/replay/failure.ts';
import { withText } from '../../report/replay/failureText.ts';

export interface FailureCount {
  readonly kind: FailureKind;
  readonly action?: string;
  readonly count: number;
}

/**
 * The number of failures retained per kind and action. The rest are only counted, so that they do
 * not crowd out different failures.
 */
const retainedPerActionMax = 3;

/** Retains the first failures and counts the rest. */
export class FailureLog {
  readonly failures: Failure[] = [];
  total = 0;
  onFailure: ((failure: Failure) => void) | undefined;
  private readonly countsByKey = new Map<string, FailureCount & { count: number }>();

  constructor(private readonly max: number) {}

  /** `report` may be expensive, so it is called only if the failure is retained. */
  add(kind: FailureKind, action: string | undefined, report: () => FailureReport): void {
    this.total += 1;
    const key = `${kind} ${action ?? ''}`;
    const entry = this.countsByKey.get(key) ?? { kind, ...(action && { action }), count: 0 };
    this.countsByKey.set(key, entry);
    entry.count += 1;
    if (this.failures.length >= this.max || entry.count > retainedPerActionMax) return;
    this.failures.push(withText(report()));
    this.onFailure?.(this.failures.at(-1)!);
  }

  counts(): FailureCount[] {
    return [...this.countsByKey.values()];
  }
}

/**
 * Extends the failing case with its last attempted step: an edge of the model, or the index of a
 * label that has no such edge (`probe`).
 */
export function withAttemptedStep(
  location: Partial<FailureReport>,
  attempted: { readonly edge: number } | { readonly probe: number },
): Partial<FailureReport> {
  const { failing } = location;
  if (failing === undefined) return location;
  const extension = 'edge' in attempted ? { edges: [...failing.edges, attempted.edge] } : attempted;
  return { ...location, failing: { ...failing, ...extension } };
}

/**
 * Matches the stack frames of replay itself. In the bundle, replay is part of the chunks `tasks`
 * and `runShard` (see scripts/rolldown.config.js).
 */
const replayFrame =
  /[\\/](conformance[\\/]checks[\\/]replay[\\/]|dist[\\/]bundle[\\/](tasks|runShard)-)/;

/**
 * Returns an exception's message and stack, with the frames of the code and its binding but not
 * those of replay.
 */
export function errorOf(cause: unknown): NonNullable<FailureReport['error']> {
  if (!(cause instanceof Error)) return { message: String(cause) };
  const { message, stack } = cause;
  const frames = (stack ?? '').split('\n');
  const end = frames.findIndex((frame) => replayFrame.test(frame));
  return {
    message,
    ...(stack !== undefined && { stack: frames.slice(0, end < 0 ? undefined : end).join('\n') }),
  };
}
