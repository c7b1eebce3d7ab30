/**
 * Finds the false conjunct of a violated invariant or action property. The engine evaluates the
 * property again at the end of the counterexample, whichever checker found that. A failure to do so
 * never changes the verdict.
 *
 * The search for the innermost false part stops at a disjunction or an `\E`.
 */
import { isStackOverflow, parseState, shouldFallBackToTlc } from '../../tla/engine/entry/values.ts';
import type { HostedModel } from '../../tla/engine/entry/hosted.ts';
import { writeCauses } from '../../tla/engine/entry/terms.ts';
import type { TextAt } from '../../tla/spec/sourceText.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { DeepestFailure, quotedConjunct } from '../../tla/transitions/explainStep.ts';
import type { QuotedConjunct } from '../../tla/value/conjunct.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { withLastAssignments } from './pluscal/lastAssignments.ts';
import type { SearchResult } from './searchResult.ts';

type Violation = Pick<SearchResult, 'kind' | 'property' | 'trace' | 'falseConjunct'>;

const lacksFalseConjunct = ({ kind, trace = [], falseConjunct }: Violation): boolean =>
  (kind === 'invariant' || kind === 'action-property') && trace.length > 0 && !falseConjunct;

/** Whether an error means only that the engine cannot explain a result. */
export const isBeyondEngine = (error: unknown): error is Error =>
  shouldFallBackToTlc(error) ||
  isStackOverflow(error) ||
  error instanceof SpecError ||
  error instanceof ValueError;

/** Runs the code of `writeCauses` on the last step of `states`, or on their only state. */
export function findFalseConjunct(
  { probes }: ReturnType<typeof writeCauses>,
  functions: ReturnType<HostedModel['instantiate']>,
  text: TextAt,
  states: readonly (readonly unknown[])[],
  onFalse?: ConstructorParameters<typeof DeepestFailure>[3],
): QuotedConjunct | undefined {
  const listener = new DeepestFailure(probes, text, quotedConjunct, onFalse);
  functions['setListener']!(listener);
  functions['setStep']!(states.at(-2) ?? states[0], states.at(-1));
  functions['findCause']!();
  return listener.conjuncts[0];
}

export async function withFalseConjuncts(
  search: SearchResult,
  model: HostedModel,
): Promise<SearchResult> {
  if (![search, ...search.further].some(lacksFalseConjunct)) return search;
  const text = await model.sources();
  const find = ({ kind, property, trace = [] }: Violation): QuotedConjunct | undefined => {
    const target = { isInvariant: kind === 'invariant', isInitial: trace.length === 1, property };
    const compiled = writeCauses(model.syntax, model.cfg, target);
    const functions = model.instantiate(compiled);
    const states = trace.map(({ state }) => parseState(compiled.variables, state));
    let conjunct: QuotedConjunct | undefined;
    model.evaluateAt(compiled.variables, states, () => {
      conjunct = findFalseConjunct(compiled, functions, text, states);
    });
    return conjunct && withLastAssignments(conjunct, trace, model.syntax, text);
  };
  const explained = <T extends Violation>(violation: T): T => {
    try {
      const falseConjunct = lacksFalseConjunct(violation) ? find(violation) : undefined;
      return falseConjunct ? { ...violation, falseConjunct } : violation;
    } catch (error) {
      if (isBeyondEngine(error)) return violation;
      throw error;
    }
  };
  return { ...explained(search), further: search.further.map(explained) };
}
