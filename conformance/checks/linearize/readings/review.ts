/**
 * Keeps a guess about a history from deciding its verdict. If the history allows a second reading,
 * it is searched that way too, within the run's own limits. The command and the library both reach
 * their findings through this file.
 *
 * For example, a Jepsen file may pass in the order of its lines, and fail in that of its times.
 *
 * - If the two verdicts agree, nothing is reported.
 * - A pass has a blocking gap if the other reading fails, or has no verdict.
 * - A violation is undecided if the other reading passes. No acceptance turns it into a pass.
 * - A choice that the user has declared has one reading.
 */
import { HistoryError, ModelLimit } from '../../../base/errors/historyError.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { nowMs } from '../coroutine.ts';
import { comparedResults, withGaps } from '../evidence.ts';
import { doubtTexts, type Doubt, type HistoryForm } from '../file/form.ts';
import { fileGaps } from '../fileGaps.ts';
import { withAssumptionsChecked } from './assumptions.ts';
import { asDeclared, otherReadings } from './choices.ts';
import type { Check, Reading, Searched, Searching, SearchRequest } from './reading.ts';
import { withRepliesSettled } from './replies.ts';
import { searchConverted } from './types.ts';

export interface ReviewRequest {
  readonly check: Check;
  readonly form: HistoryForm;
  /** The other readings of the file. */
  readonly fileReadings: readonly Reading[];
  /** The gaps that were found while the model was chosen. */
  readonly gaps: readonly Gap[];
  readonly limitMs: number | undefined;
}

export interface Reviewed<Result> {
  readonly result: Result;
  /** The reading that the result is about. */
  readonly check: Check;
}

export function doubtReading(doubt: Doubt, check: Check | undefined): Reading {
  const { name, evidence } = doubt;
  return { id: 'ambiguous-form', name, evidence, ...doubtTexts(doubt), check };
}

export function* review<Result extends Searched>(
  request: ReviewRequest,
): Searching<Result, Reviewed<Result>> {
  const { form, limitMs } = request;
  const startMs = nowMs();
  const first = yield* searchConverted<Result>(asDeclared(request.check, form), form, true);
  const spentMs = nowMs() - startMs;
  const { check } = first;
  const found = withRepliesSettled(withGaps(first.result, request.gaps), check, form);
  const isPass = found.verdict === 'ok' && comparedResults(found) > 0;
  if (!isPass && found.verdict !== 'violation') return { result: found, check };
  const disagreements: Gap[] = [];
  for (const reading of [...request.fileReadings, ...otherReadings(check, form, found)]) {
    const other = yield* searchReading<Result>(reading, form);
    if (other === 'impossible') continue;
    if (isPass) disagreements.push(...gapsOfPass(reading, other));
    else if (other?.result.verdict === 'ok' && comparedResults(other.result) > 0)
      return {
        ...other,
        result: undecided(withRepliesSettled(other.result, other.check, form), reading),
      };
  }
  if (!isPass) return { result: found, check };
  const result = yield* withAssumptionsChecked(check, found, { spentMs, limitMs });
  const unchecked = fileGaps(check.columns, check.model, check.consistency);
  return { result: withGaps(result, [...disagreements, ...unchecked]), check };
}

/** A reading is impossible if the model rejects its operations, and undefined if it is unchecked. */
function* searchReading<Result extends Searched>(
  { check }: Reading,
  form: HistoryForm,
): Searching<Result, Reviewed<Result> | 'impossible' | undefined> {
  if (check === undefined) return undefined;
  try {
    return yield* searchConverted<Result>(asDeclared(check, form), form, false);
  } catch (cause) {
    if (cause instanceof ModelLimit) return undefined;
    if (cause instanceof HistoryError) return 'impossible';
    throw cause;
  }
}

function gapsOfPass(reading: Reading, searched: Reviewed<Searched> | undefined): Gap[] {
  const { id, name, evidence, chosen, other, next } = reading;
  const verdict = searched?.result.verdict ?? 'unknown';
  if (verdict === 'ok') return [];
  const outcome = verdict === 'violation' ? 'and fails' : 'but has no verdict';
  return [
    gap(id, `${evidence}: the history passes ${chosen}, ${outcome} ${other}`, { name, next }),
  ];
}

function undecided<Result extends Searched>(passing: Result, reading: Reading): Result {
  const { name, evidence, chosen, other, next } = reading;
  const reason = `${evidence}: the history passes ${other}, and fails ${chosen}`;
  const result = { ...passing, verdict: 'unknown', reason };
  return withGaps(result, [gap('undecided', reason, { name, next })]);
}

export function runSearches<Result, Value>(
  work: Searching<Result, Value>,
  search: (request: SearchRequest) => Result,
): Value {
  let step = work.next();
  while (step.done !== true) {
    let result: Result;
    try {
      result = search(step.value);
    } catch (cause) {
      step = work.throw(cause);
      continue;
    }
    step = work.next(result);
  }
  return step.value;
}

export async function runSearchesAsync<Result, Value>(
  work: Searching<Result, Value>,
  search: (request: SearchRequest) => Promise<Result>,
): Promise<Value> {
  let step = work.next();
  while (step.done !== true) {
    step = await search(step.value).then(
      (result) => work.next(result),
      (cause: unknown) => work.throw(cause),
    );
  }
  return step.value;
}
