/**
 * What a validation comes to. Invariants: `ok` only if something was checked, all of it was
 * accepted, and every corrupted copy that ran beside it was rejected.
 */
import type { RecordedEvent } from '../recording/recording.ts';
import { UsageError } from '../sources/usageError.ts';
import type { Rejection } from './rejection.ts';
import type { PlannedTrace } from './tracePlan.ts';
import type { RejectedRun } from './rejectedRun.ts';

/** What the engine or TLC found out about one trace. */
export interface Judgement {
  /** Its events are in the order that got furthest. */
  readonly trace: PlannedTrace;
  /** -1 if no initial state fits. */
  readonly matched: number;
  readonly judgedBy?: 'engine' | 'tlc';
  readonly note?: string;
  readonly rejection?: Rejection;
  readonly prefix?: RejectedRun['prefix'];
  /** Why there is no verdict. */
  readonly open?: string;
  /** The same, where the spec is at fault. */
  readonly specError?: string;
}

export const specErrorText = (
  trace: string,
  event: RecordedEvent | undefined,
  why: string,
): string =>
  `error in the spec while checking ${event ? `${event.file}:${event.line}` : trace}: ${why}`;

export const specUsageError = (errors: readonly string[]): UsageError =>
  new UsageError(
    'spec',
    errors.slice(0, 5).join('\n'),
    'Correct the spec. The run was neither accepted nor rejected.',
  );

export const vacuousText = (trace: string): string =>
  `${trace}: no event names an action or a value of the spec: nothing was checked`;

interface VerdictFacts {
  readonly traces: readonly {
    readonly name: string;
    readonly verdict: 'accepted' | 'rejected' | 'unknown';
    readonly events: number;
  }[];
  readonly knownBad: { readonly rejected: number; readonly total: number };
  /** Why TLC was ended before it was done. */
  readonly cut: string | undefined;
}

interface Verdict {
  readonly verdict: 'ok' | 'violation' | 'unknown' | 'error';
  readonly problems: readonly string[];
}

export function verdictOf({ traces, knownBad, cut }: VerdictFacts): Verdict {
  const problems = traces
    .filter(({ events }) => events === 0)
    .map(({ name }) => `${name}: no events: nothing was checked`);
  if (traces.length === 0) problems.push('no traces: nothing was checked');
  if (cut !== undefined) problems.push(cut);
  const nothing = traces.every(({ events }) => events === 0);
  const blind = cut === undefined && !nothing && knownBad.rejected < Math.max(1, knownBad.total);
  if (blind) {
    problems.push('a corrupted copy of a trace was not rejected: this check is blind');
    return { verdict: 'error', problems };
  }
  const failed = traces.some(({ verdict, events }) => verdict === 'rejected' || events === 0);
  if (failed || traces.length === 0) return { verdict: 'violation', problems };
  const unsettled = cut !== undefined || traces.some(({ verdict }) => verdict === 'unknown');
  return { verdict: unsettled ? 'unknown' : 'ok', problems };
}
