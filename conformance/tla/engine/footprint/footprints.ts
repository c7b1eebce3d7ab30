// Connects the evaluation on partial values to a spec. Whatever is fully known is left to the engine's
// compiler, so that no operator has a second implementation.

import { cached } from '../../../base/collections/cached.ts';
import type { Cfg } from '../../spec/cfg.ts';
import type { SpecSyntax } from '../../spec/syntax.ts';
import { actionSteps, parameter, type Action, type ActionSteps } from '../actionSteps.ts';
import { ifEvaluable } from '../filters.ts';
import { instantiateCode } from '../program.ts';
import { operandsOf, type Term } from '../term.ts';
import type { TlcOrder, Value } from '../value/value.ts';
import { searchWriterFor, writeTerm } from '../write.ts';
import type { FootprintBranch } from './branch.ts';
import { PartialEvaluator } from './partialEvaluator.ts';
import type { PartialValue } from './partialValue.ts';

export interface Footprints {
  /** See `PartialEvaluator.run`. */
  run(
    action: Action,
    args: readonly PartialValue[],
    state: readonly PartialValue[],
  ): readonly FootprintBranch[];
  /** Grows with the time that has been spent. */
  readonly work: number;
}

type Compiled = (...operands: readonly Value[]) => Value;

/** `order` must be that of the program whose steps are analysed, because CHOOSE depends on it. */
export function footprintsOf(syntax: SpecSyntax, cfg: Cfg, order: TlcOrder): Footprints {
  const { reader, c } = searchWriterFor(syntax, cfg);
  const compile = (term: Term, params: readonly string[] = []): Compiled | undefined =>
    ifEvaluable(() => {
      const code = writeTerm(syntax, c.declared, term, { mode: 'value', params });
      return instantiateCode(code, { order }).functions['run'] as Compiled;
    });
  const operatorOf = cached((term: Term) => {
    const ids = operandsOf(term).map((_, i) => `operand ${i}`);
    const args = ids.map((id) => parameter({ id, name: 'operand', arity: 0 }, term.span));
    return compile({ ...term, args } as Term, ids);
  });
  const evaluator = new PartialEvaluator({
    analysis: c.analysis,
    variables: c.declared.variables,
    constant: cached((term) => ifEvaluable(() => compile(term)?.())),
    apply: (term, operands) => ifEvaluable(() => operatorOf(term)?.(...operands)),
  });
  let actionCount = 0;
  const stepsOf = cached((action: Action): ActionSteps =>
    actionSteps(reader, action, actionCount++),
  );
  return {
    run: (action, args, state) => evaluator.run(stepsOf(action), args, state),
    get work() {
      return evaluator.work;
    },
  };
}
