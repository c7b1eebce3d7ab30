/** Describes a violated rule: by its comment, and on request by its false conjunct, as `bisim check` does. */
import { instantiateCode } from '../../../tla/engine/entry/programs.ts';
import { writeCauses } from '../../../tla/engine/entry/terms.ts';
import {
  ifEvaluable,
  isEvaluationFailure,
  LimitReached,
  withinLazyBudget,
  type TlcOrder,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { Cfg } from '../../../tla/spec/cfg.ts';
import type { TextAt } from '../../../tla/spec/sourceText.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { findFalseConjunct, isBeyondEngine } from '../../modelCheck/falseConjunct.ts';
import type { RuleCause, RuleViolation } from '../rules.ts';

/** The limits on judging or explaining one observation, which stop a rule that never terminates. */
export const allowance = { timeoutMs: 10_000, memoryMb: 1024 };

type State = readonly (Value | undefined)[];

interface ExplainedSpec {
  readonly syntax: SpecSyntax;
  readonly cfg: Cfg;
  readonly order: TlcOrder;
  readonly text: TextAt;
  readonly descriptions: ReadonlyMap<string, string>;
}

export class RuleExplainer {
  readonly #spec: ExplainedSpec;

  constructor(spec: ExplainedSpec) {
    this.#spec = spec;
  }

  /** `before` is empty at the start of a run. Neither state may change afterwards. */
  violation(rule: string, before: State, after: State): RuleViolation {
    const description = this.#spec.descriptions.get(rule);
    return {
      rule,
      ...(description !== undefined && { description }),
      explain: () => this.#explain(rule, before.length === 0 ? [after] : [before, after]),
    };
  }

  /** The violation stands even if it cannot be explained. */
  #explain(property: string, states: readonly State[]): RuleCause | undefined {
    const { syntax, cfg, order, text } = this.#spec;
    const isInvariant = cfg.invariants.includes(property);
    try {
      // The engine expects an INIT and a NEXT, which are not compiled here.
      const withBehaviour = { ...cfg, init: property, next: property };
      const target = { isInvariant, isInitial: states.length === 1, property };
      const compiled = writeCauses(syntax, withBehaviour, target);
      const { functions } = instantiateCode(compiled, { order });
      let values: Omit<RuleCause, 'conjunct'> | undefined;
      const conjunct = withinLazyBudget(allowance, () =>
        findFalseConjunct(compiled, functions, text, states, ({ shown, witnesses }, thunks) => {
          const all = thunks.map((each) => ifEvaluable(each));
          values = {
            operands: all.slice(0, shown.length),
            witnesses: witnesses.map((name, i) => ({ name, value: all[shown.length + i] })),
          };
        }),
      );
      return conjunct && { conjunct, ...values! };
    } catch (error) {
      if (isBeyondEngine(error) || isEvaluationFailure(error) || error instanceof LimitReached)
        return undefined;
      throw error;
    }
  }
}
