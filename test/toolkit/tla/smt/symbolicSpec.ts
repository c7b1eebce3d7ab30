// Lets tests compare the SMT translation of a spec with concrete states. Concrete values reach the
// solver only as extra assertions, so that constant folding cannot bypass the encoding.
import { readBehaviour } from '../../../../conformance/tla/engine/behaviour.ts';
import { readActions, type Action } from '../../../../conformance/tla/smt/obligations.ts';
import { Constants } from '../../../../conformance/tla/smt/constants.ts';
import type { Condition } from '../../../../conformance/tla/smt/evaluate/definedness.ts';
import { Evaluator } from '../../../../conformance/tla/smt/evaluate/evaluator.ts';
import type { Closure } from '../../../../conformance/tla/smt/evaluate/scope.ts';
import { definitionNamed, readInvariant } from '../../../../conformance/tla/smt/lemmas.ts';
import { allOf } from '../../../../conformance/tla/smt/logic/operators.ts';
import { resetExpressions, type Expr } from '../../../../conformance/tla/smt/logic/expr.ts';
import { Script } from '../../../../conformance/tla/smt/logic/script.ts';
import { equal } from '../../../../conformance/tla/smt/symbolic/equality.ts';
import type { Value } from '../../../../conformance/tla/smt/symbolic/value.ts';
import type { State } from '../../../../conformance/tla/smt/translation.ts';
import { parseCfg, type Cfg } from '../../../../conformance/tla/spec/cfg.ts';
import type { SpecSyntax } from '../../../../conformance/tla/spec/syntax.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';

export const allDefined = (conditions: readonly Condition[]): Expr =>
  allOf(conditions.map(({ formula }) => formula));

export const scriptOf = (...assertions: Expr[]): string => new Script(assertions).text;

export class SymbolicSpec {
  readonly constants: Constants;
  /** A symbolic state that ranges over all states that satisfy TypeOK. */
  readonly state: ReadonlyMap<string, Value>;
  readonly evaluator: Evaluator;
  readonly #cfg: Cfg;

  /** The constants named in `open` stay symbolic instead of taking the cfg's values. */
  constructor(syntax: SpecSyntax, cfgText: string, open: readonly string[] = []) {
    resetExpressions();
    const noProperties = { invariants: [], properties: [] };
    this.#cfg = { ...parseCfg(cfgText), ...noProperties };
    this.constants = new Constants({ syntax, cfg: this.#cfg, open, ...noProperties });
    const { environment } = this.constants;
    this.state = readInvariant(environment, ['TypeOK']).state;
    this.evaluator = new Evaluator(environment, (name) => this.state.get(name)!);
  }

  definition(name: string): Closure {
    return definitionNamed(this.constants.environment.names, name);
  }

  holds(name: string): Expr {
    return this.evaluator.boolean(this.definition(name));
  }

  actions(): readonly Action[] {
    const { environment } = this.constants;
    const behaviour = readBehaviour(environment.names.reader, this.#cfg);
    return readActions(environment, behaviour, this.state);
  }

  equals(symbolic: Value, concrete: TlaValue): Expr {
    return equal(symbolic, this.constants.environment.atoms.constant(concrete));
  }

  allEqual(symbolic: ReadonlyMap<string, Value>, concrete: State): Expr {
    return allOf([...symbolic].map(([name, value]) => this.equals(value, concrete[name]!)));
  }
}
