/** Collects the failures of a replay. */
import type {
  FailureKind,
  ReplayFailure,
  FailureLocation,
} from '../../../results/replay/failure.ts';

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
  readonly failures: ReplayFailure[] = [];
  total = 0;
  /** Receives every failure, as a function that builds it. */
  onEach: ((action: string | undefined, report: () => ReplayFailure) => void) | undefined;
  onFailure: ((failure: ReplayFailure) => void) | undefined;
  /** Whether `onFailure` also receives the failures that are not retained. */
  reportsAll = false;
  readonly #countsByKey = new Map<string, FailureCount & { count: number }>();
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  /** `report` may be expensive, so it is called only if the failure is retained. */
  add(kind: FailureKind, action: string | undefined, report: () => ReplayFailure): void {
    this.total += 1;
    this.onEach?.(action, report);
    const key = `${kind} ${action ?? ''}`;
    const entry = this.#countsByKey.get(key) ?? { kind, ...(action && { action }), count: 0 };
    this.#countsByKey.set(key, entry);
    entry.count += 1;
    if (this.failures.length >= this.#max || entry.count > retainedPerActionMax) {
      if (this.reportsAll) this.onFailure?.(report());
      return;
    }
    this.failures.push(report());
    this.onFailure?.(this.failures.at(-1)!);
  }

  counts(): FailureCount[] {
    return [...this.#countsByKey.values()];
  }
}

/**
 * Extends the failing case with its last attempted step: an edge of the model, or the index of a
 * label that has no such edge (`probe`).
 */
export function withAttemptedStep(
  location: FailureLocation,
  attempted: { readonly edge: number } | { readonly probe: number },
): FailureLocation {
  const { failing } = location;
  if (failing === undefined) return location;
  const extension = 'edge' in attempted ? { edges: [...failing.edges, attempted.edge] } : attempted;
  return { ...location, failing: { ...failing, ...extension } };
}
