/**
 * Finds the updates of EXCEPT whose key was outside the domain whenever a complete search, or one
 * within a budget, evaluated them. One that sometimes takes effect may be meant to do nothing at times.
 *
 * Neither TLC nor the memo tells which updates took effect. If a search has ignored any update, the
 * plain program therefore repeats it until each has taken effect.
 */
import type { ExceptUpdate, Program } from '../../../tla/engine/entry/programs.ts';
import { exploreYielding } from '../../../tla/engine/entry/searches.ts';
import { operandsOf } from '../../../tla/engine/entry/terms.ts';
import type { Lint, ModelCheck, SearchOutcome, VisitedStates } from '../checkTypes.ts';
import { descendants, isBuiltin, spanKey, type ModelTerms } from './modelTerms.ts';

type Pass = Pick<SearchOutcome, 'search' | 'exceptUpdates'> &
  Pick<VisitedStates, 'hasIgnoredUpdate'>;

const tlcWarning = 'The EXCEPT was applied to non-existing fields';
const allApplied = new Error('every update has taken effect');

export async function ineffectiveExcepts(
  model: ModelTerms,
  { search, exceptUpdates, hasIgnoredUpdate }: Pass,
  options: ModelCheck,
  loadProgram: () => Promise<Program>,
): Promise<Lint[]> {
  if (typeof options.mode === 'object' || search.queue > 0) return [];
  const isSuspect =
    hasIgnoredUpdate ||
    search.warnings.some((each) => typeof each === 'string' && each.includes(tlcWarning));
  if (!isSuspect && exceptUpdates === undefined) return [];
  const terms = model.bodiesFrom(model.systemRoots()).flatMap((body) => descendants(body));
  const pairs = terms.flatMap((term) =>
    isBuiltin(term, '$Except') ? operandsOf(term).slice(1) : [],
  );
  const pending = new Set(pairs.map(({ span }) => spanKey(span)));
  const neverApplied = (updates: readonly ExceptUpdate[]): ExceptUpdate[] => {
    for (const { span, isApplied } of updates) if (isApplied) pending.delete(spanKey(span));
    return updates.filter(({ span }) => pending.has(spanKey(span)));
  };
  const updates =
    exceptUpdates ??
    (await searchUntil(await loadProgram(), options, (all) => neverApplied(all).length === 0));
  return neverApplied(updates)
    .filter(({ isTried }) => isTried)
    .map(({ span }) => ({
      span,
      gap: 'ineffective-formula',
      message: `this update never takes effect${options.budget ? ' in this sample' : ''}: its key is always outside the domain, which EXCEPT does not extend`,
      fix: {
        tla: 'To add a key to f, write (key :> value) @@ f. Otherwise correct the key, or the domain in Init.',
        pluscal: 'To add a key to f, write (key :> value) @@ f.',
      },
    }));
}

async function searchUntil(
  program: Program,
  { timeoutMs, memoryMb, signal = new AbortController().signal }: ModelCheck,
  isDone: (updates: readonly ExceptUpdate[]) => boolean,
): Promise<readonly ExceptUpdate[]> {
  try {
    const { verdict } = await exploreYielding(program, {
      timeoutMs,
      memoryMb,
      signal,
      checkDeadlock: false,
      // A search with `onStep` uses neither the memo nor workers.
      onStep: () => undefined,
      onProgress: () => {
        if (isDone(program.exceptUpdates())) throw allApplied;
      },
    });
    return verdict === 'ok' ? program.exceptUpdates() : [];
  } catch (error) {
    if (error === allApplied) return [];
    throw error;
  }
}
