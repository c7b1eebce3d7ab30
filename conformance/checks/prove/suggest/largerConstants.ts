// Derives the constants of a larger instance from those of the cfg.

import {
  Atom,
  model,
  parseValue,
  setOf,
  SetValue,
  string,
  textOf,
  type OrderRules,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { Cfg, CfgConstant } from '../../../tla/spec/cfg.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { Evaluator, tryWithEngine } from '../counterexample/evaluator.ts';

/** The next integer, or a set of integers, strings or model values with one more element. */
function grow(name: string, value: Value | undefined): Value | undefined {
  if (typeof value === 'number') return value + 1;
  if (!(value instanceof SetValue) || value.items.length === 0) return undefined;
  const { items } = value;
  if (items.every((each) => typeof each === 'number'))
    return setOf([...items, items.reduce((a, b) => Math.max(a, b)) + 1]);
  const [first] = items;
  if (!(first instanceof Atom)) return undefined;
  return setOf([...items, (first.isModel ? model : string)(`extra${name}`)]);
}

function grown(entry: CfgConstant): CfgConstant {
  const value = entry.kind === '=' ? tryWithEngine(() => parseValue(entry.value)) : undefined;
  const larger = grow(entry.name, value);
  return larger === undefined ? entry : { ...entry, value: textOf(larger) };
}

/** The value of each assumption, or undefined where the engine cannot evaluate it. */
function assumptionValues(syntax: SpecSyntax, cfg: Cfg, rules: OrderRules): (Value | undefined)[] {
  const evaluator = new Evaluator(syntax, cfg, rules);
  return syntax.assumptions.map(
    ({ body }) => body && tryWithEngine(() => evaluator.compile(evaluator.reader.term(body))([])),
  );
}

/**
 * Grows all `open` constants together, or else as many as the assumptions allow, one at a time.
 * Unchanged entries keep their identity. An assumption that the engine cannot evaluate even for the
 * cfg, such as one over `Nat`, is no obstacle.
 */
export function largerConstants(
  syntax: SpecSyntax,
  cfg: Cfg,
  rules: OrderRules,
  open: readonly string[],
): readonly CfgConstant[] {
  const growing = (names: readonly string[]): CfgConstant[] =>
    cfg.constants.map((entry) => (names.includes(entry.name) ? grown(entry) : entry));
  const original = assumptionValues(syntax, cfg, rules);
  const isAllowed = (names: readonly string[]): boolean =>
    assumptionValues(syntax, { ...cfg, constants: growing(names) }, rules).every(
      (value, i) => value === true || (value === undefined && original[i] === undefined),
    );
  if (isAllowed(open)) return growing(open);
  const allowed: string[] = [];
  for (const name of open) if (isAllowed([...allowed, name])) allowed.push(name);
  return growing(allowed);
}
