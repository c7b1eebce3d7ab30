/**
 * Finds a conjunct such as `[]P` in the specification. Like TLC, the search ignores it, and so
 * visits behaviours that the specification excludes. A pass stays true, but a counterexample counts
 * only if it satisfies the conjunct.
 */
import { extractNestedSafety } from '../../engine/behaviour.ts';
import { parseState } from '../../engine/tlaValues.ts';
import { findExtraSafetyConjunct } from '../../spec/requirements.ts';
import type { TlcResult } from '../../tlc/result.ts';
import type { Lint } from '../warnings.ts';
import { withinInstances, type ModelTerms } from './modelTerms.ts';

export function ignoredConjuncts({ reader, cfg }: ModelTerms): Lint[] {
  const span = cfg.specification && findExtraSafetyConjunct(reader.syntax, cfg);
  if (!span) return [];
  const message = `the search ignores this conjunct of ${cfg.specification}, so it includes the behaviours that violate it`;
  const fix =
    'To assume it, add it to Init and, primed, to Next. To check it, move it to a PROPERTY.';
  return [{ span, message, fix, gap: 'ignored-conjunct' }];
}

/** Makes a violation inconclusive if its counterexample is not a behaviour of the specification. */
export function doubtExcludedTrace(model: ModelTerms, tlc: TlcResult): TlcResult {
  const conjuncts = (forSteps: boolean): ReturnType<ModelTerms['compile']>[] =>
    model.behaviour.fairness
      .flatMap((part) => extractNestedSafety(withinInstances(part), forSteps, model.declared))
      .map((term) => model.compile(term));
  const [ofStates, ofSteps] = [conjuncts(false), conjuncts(true)];
  const states = (tlc.trace ?? []).map(({ state, unaliased = state }) =>
    parseState(model.variables, unaliased),
  );
  const excluded = states.findIndex(
    (state, i) =>
      ofStates.some((holds) => holds(state, state) === false) ||
      (i > 0 && ofSteps.some((holds) => holds(states[i - 1]!, state) === false)),
  );
  if (excluded < 0) return tlc;
  const message = `${tlc.message ?? ''} But ${model.cfg.specification} excludes this behaviour at step ${excluded + 1}, by a conjunct that the search ignores.`;
  return { ...tlc, verdict: 'unknown', kind: 'doubtful', message: message.trim() };
}
