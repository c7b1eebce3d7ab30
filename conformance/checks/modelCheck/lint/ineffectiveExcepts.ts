/**
 * Finds the updates of EXCEPT whose key was outside the domain whenever a complete search evaluated
 * them. One that takes effect in some state may well be meant to do nothing in others.
 *
 * Neither TLC nor the memo tells which updates took effect. If a search has ignored any update, the
 * plain program therefore repeats it until each has taken effect.
 */
import type { ExceptUpdate, Program } from '../../../tla/engine/entry/programs.ts';
import { exploreYielding } from '../../../tla/engine/entry/searches.ts';
import { operandsOf } from '../../../tla/engine/entry/terms.ts';
import type { TlcResult } from '../../../tla/tlc/result.ts';
import type { Lint, ModelCheck, VisitedStates } from '../checkTypes.ts';
import { descendants, isBuiltin, spanKey, type ModelTerms } from './modelTerms.ts';

interface Pass {
  readonly tlc: TlcResult;
  readonly visited: VisitedStates | undefined;
  readonly options: ModelCheck;
}

const tlcWarning = 'The EXCEPT was applied to non-existing fields';
const allApplied = new Error('every update has taken effect');

export async function ineffectiveExcepts(
  model: ModelTerms,
  { tlc, visited, options }: Pass,
  loadProgram: () => Promise<Program>,
): Promise<Lint[]> {
  if (typeof options.mode === 'object' || tlc.queue > 0) return [];
  const isSuspect =
    visited?.hasIgnoredUpdate || tlc.warnings.some((each) => each.includes(tlcWarning));
  if (!isSuspect && visited?.exceptUpdates === undefined) return [];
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
    visited?.exceptUpdates ??
    (await searchUntil(await loadProgram(), options, (all) => neverApplied(all).length === 0));
  return neverApplied(updates)
    .filter(({ isTried }) => isTried)
    .map(({ span }) => ({
      span,
      gap: 'ineffective-except',
      message:
        'this update never takes effect: its key is always outside the domain, which EXCEPT does not extend',
      fix: 'To add a key to f, write (key :> value) @@ f. Otherwise correct the key, or the domain in Init.',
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
