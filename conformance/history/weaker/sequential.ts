/**
 * Sequential consistency (Lamport, 1979): some order of all operations is legal and keeps the
 * order of each process; real time does not count. A linearizable history is one, so that check,
 * which is fast, comes first. A key whose part alone has no order is a violation of the whole.
 * Only then all keys are searched together (sequentialSearch.ts). A violation is searched again
 * under a second hash seed before it is believed, and made small as in contradiction.ts: a read is
 * dropped, a write may take effect at any later time or never; what still violates did without.
 */
import { columnTurns } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { checkingTurns } from '../linearizability.ts';
import type { CheckOptions, HistoryResult } from '../linearizability.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { distinguishing } from '../models/lookedAt.ts';
import { eventualReads } from './eventualReads.ts';
import { linearizationGuide, withTiesBroken } from './programOrder.ts';
import { alone, inputOf } from './sequentialInput.ts';
import { SequentialSearch } from './sequentialSearch.ts';
import { attemptSteps, whySequential } from './sequentialWhy.ts';
import { inOneGo, inTurns } from '../turns.ts';
import type { Turns } from '../turns.ts';

/**
 * Checks sequential consistency: whether some legal order of all operations preserves the order
 * within each process, regardless of real time.
 */
export function checkSequential(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions = {},
): HistoryResult {
  return inOneGo(sequentialTurns(history, model, options));
}

/** Like {@link checkSequential}, but yields to the event loop and can be aborted. */
export function checkSequentialAsync(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions & { readonly signal?: AbortSignal } = {},
): Promise<HistoryResult> {
  return inTurns(sequentialTurns(history, model, options), options.signal);
}

function* sequentialTurns(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions,
): Turns<HistoryResult> {
  const columns = 'table' in history ? { ...history } : yield* columnTurns(history);
  return yield* distinguishing(() => searchedTurns(columns, model, options));
}

function* searchedTurns(
  columns: Columns,
  model: Model,
  options: CheckOptions,
): Turns<HistoryResult> {
  const { limitMs = Infinity, maxSteps = Infinity, maxMemoryBytes = Infinity, seed = 1 } = options;
  const untilMs = performance.now() + limitMs;
  const untied = withTiesBroken(columns);
  const easyMs = limitMs / 2 / (untied.length + 1);
  const easy = { maxSteps: Math.min(maxSteps, 1_000_000), limitMs: easyMs, explainMs: 0 };
  const counts = { operations: columns.count, steps: 0 };
  for (const timed of untied.length > 0 ? untied : [columns]) {
    const linear = yield* checkingTurns(timed, model, easy);
    counts.steps += linear.steps;
    if (linear.verdict === 'ok') return { verdict: 'ok', ...counts };
  }
  // The search skips eventual reads, but they too must return a value that was written.
  const unwritten = eventualReads(columns, model.init, false);
  if (unwritten !== undefined) return { ...unwritten, ...counts };
  const budget = { maxSteps, untilMs, maxMemoryBytes };
  const whole = yield* inputOf(columns, model);
  // Breaking ties may have excluded the valid orders; they then lie close to a linearization.
  if (untied.length > 0 && (yield* checkingTurns(columns, model, easy)).verdict === 'ok') {
    const guide = yield* linearizationGuide(columns, model, whole, untilMs);
    const search = new SequentialSearch(whole, seed, guide);
    const found = yield* search.run({
      ...budget,
      maxSteps: Math.min(maxSteps, easy.maxSteps + columns.count),
    });
    counts.steps += search.steps;
    if (found === 'ok') return { verdict: 'ok', ...counts };
  }
  for (const input of [...alone(whole), whole]) {
    const small = input === whole ? budget : { ...budget, maxSteps: attemptSteps };
    const search = new SequentialSearch(input, seed);
    const found = yield* search.run(small);
    counts.steps += search.steps;
    if (found === 'violation') {
      const again = yield* new SequentialSearch(input, seed ^ 0x5bd1e995).run(budget);
      if (again !== 'violation') continue;
      const within = performance.now() + (options.explainMs ?? 2000);
      return {
        verdict: 'violation',
        ...counts,
        ...(yield* whySequential(columns, model, input, within)),
      };
    }
    if (input !== whole) continue;
    if (found === 'ok') return { verdict: 'ok', ...counts };
    const reason =
      `${found} limit reached: at most ${search.best.length} of ` +
      `${input.operations.length} operations placed`;
    return { verdict: 'unknown', ...counts, reason, spent: found };
  }
  return { verdict: 'unknown', ...counts, reason: 'two searches disagree', spent: 'steps' };
}
