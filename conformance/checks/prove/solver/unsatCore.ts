// Extracts an unsatisfiable core: a subset of the lemmas that suffices to prove a query. A core is
// only ever used as a hint, so a wrong one cannot make a proof unsound.

import type { SelectableScript } from '../../../tla/smt/translation.ts';
import { parseAnswer, type Solver } from './solver.ts';
import type { Settings } from './strategies.ts';

/** The names of the lemmas, or the solver's answer if it did not prove the query with all of them. */
export type Core = readonly string[] | 'sat' | 'unknown';

export const isCore = (value: unknown): value is Core =>
  value === 'sat' ||
  value === 'unknown' ||
  (Array.isArray(value) && value.every((each) => typeof each === 'string'));

export interface CoreBounds {
  /** The lemmas that the core includes whether or not they are needed. */
  readonly assumed: readonly string[];
  /** A lemma that the core must avoid. */
  readonly excluded?: string | undefined;
}

/**
 * Returns a core within the bounds. The solver's own core is often not minimal, so
 * each other lemma is then dropped if the query stays unsatisfiable without it.
 */
export function findCore(
  solver: Solver,
  { text, selectors }: SelectableScript,
  { assumed, excluded }: CoreBounds,
  settings: Settings,
): Promise<Core> {
  return solver.session({ ...settings, producesCores: true }, async (send) => {
    const coreWithin = async (lemmas: readonly string[]): Promise<Core> => {
      const literals = [...selectors].map(([name, selector]) =>
        lemmas.includes(name) ? selector : `(not ${selector})`,
      );
      const answer = parseAnswer(await send(`(check-sat-assuming (${literals.join(' ')}))`));
      if (answer !== 'unsat') return answer;
      const needed = new Set((await send('(get-unsat-assumptions)')).split(/[\s()|]+/));
      return lemmas.filter((name) => assumed.includes(name) || needed.has(selectors.get(name)!));
    };
    await send(text);
    let core = await coreWithin([...selectors.keys()].filter((name) => name !== excluded));
    if (typeof core === 'string') return core;
    for (const lemma of core.toReversed()) {
      if (assumed.includes(lemma) || !core.includes(lemma)) continue;
      const smaller: Core = await coreWithin(core.filter((each) => each !== lemma));
      if (typeof smaller !== 'string') core = smaller;
    }
    return core;
  });
}
