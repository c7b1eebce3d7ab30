/** Reviews a history synchronously, for the callers that have it in memory. */
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { toColumns, type Columns } from '../columns.ts';
import { checkForm, type HistoryForm } from '../file/form.ts';
import { searchLinearizable, type CheckedHistory, type CheckOptions } from '../linearizability.ts';
import type { Model } from '../model.ts';
import { compileModel } from '../models/compileModel.ts';
import { withFlagResults } from '../models/flags.ts';
import { searchSequential } from '../weaker/sequential.ts';
import type { Check, Searched, SearchRequest } from './reading.ts';
import { isOfRefusal } from './replies.ts';
import { doubtReading, review, runSearches } from './review.ts';

/** The options that every history function takes. */
export interface GapOptions {
  /** The key `gaps` of a config. Default: fatal and blocking gaps make the verdict `unknown`. */
  readonly gaps?: GapPolicy | undefined;
  /** Declares how to read the history, as `--form` does. Default: the form that it was read with. */
  readonly form?: HistoryForm | undefined;
}

export type History = readonly Operation[] | Columns;
export type ReviewOptions = GapOptions & { readonly limitMs?: number };

/** The findings of a level that runs a model, before any policy. */
export function modelFindings(
  kind: 'linearizable' | 'sequential',
  history: History,
  givenModel: Model,
  options: CheckOptions & GapOptions,
): CheckedHistory {
  const model = compileModel(givenModel);
  const recorded = 'table' in history ? history : toColumns(history);
  const form = { ...recorded.declaredForm, ...options.form };
  const columns = withFlagResults(recorded, model, form.digits);
  const search = kind === 'linearizable' ? searchLinearizable : searchSequential;
  const { onViolation: _, onPartialExplanation: _explained, ...settings } = options;
  const quiet = { ...settings, order: false, explainMs: 0 };
  return reviewed({ columns, model, consistency: { kind } }, { ...options, form }, (request) => {
    const { check, isShown, limits } = request;
    return search(check.columns, check.model, { ...(isShown ? options : quiet), ...limits });
  });
}

/**
 * The search's answer for one of many short histories, which need not have evidence of its own. It is
 * reviewed only if a write may have been refused.
 */
export function sampleFindings(
  history: readonly Operation[],
  model: Model,
  options: CheckOptions = {},
): CheckedHistory {
  const result = searchLinearizable(history, model, options);
  const needsReview = result.verdict === 'ok' && result.gaps.some(isOfRefusal);
  return needsReview ? modelFindings('linearizable', history, model, options) : result;
}

export function reviewed<Result extends Searched>(
  check: Check,
  { form = {}, limitMs }: ReviewOptions,
  search: (request: SearchRequest) => Result,
): Result {
  checkForm(form);
  const { doubts = [] } = check.columns;
  const fileReadings = doubts.map((doubt) => {
    const columns =
      doubt.columns &&
      withFlagResults(doubt.columns, check.model, doubt.other.digits ?? form.digits);
    return doubtReading(doubt, columns && { ...check, columns });
  });
  const work = review<Result>({ check, form, fileReadings, gaps: [], limitMs });
  return runSearches(work, search).result;
}
