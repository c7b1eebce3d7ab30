// Finds the assumptions that exclude a counterexample in which open constants overlap each other, or
// contain a literal, although they do not in the cfg.

import type { ConstantSample } from '../../tla/smt/translation.ts';
import { canonicalText } from '../../tla/value/table.ts';
import { isModelValue, type TlaValue } from '../../tla/value/value.ts';
import type { Refutation } from './refute.ts';

/** A constant or a string, with the strings and model values that it consists of. */
interface Operand {
  /** An expression for the value itself, or for the set of those atoms. */
  readonly text: string;
  readonly isSet: boolean;
  readonly inCfg: ReadonlySet<string>;
  readonly inCounterexample: ReadonlySet<string>;
}

function atomsOf(value: TlaValue): string[] {
  if (value instanceof Set) return [...(value as Set<TlaValue>)].flatMap(atomsOf);
  return typeof value === 'string' || isModelValue(value) ? [canonicalText(value)] : [];
}

function operand(name: string, { depth, atoms }: ConstantSample, chosen?: TlaValue): Operand {
  return {
    text: depth > 1 ? `(${'UNION '.repeat(depth - 1)}${name})` : name,
    isSet: depth > 0,
    inCfg: new Set(atoms),
    inCounterexample: new Set(chosen === undefined ? atoms : atomsOf(chosen)),
  };
}

function separation(a: Operand, b: Operand): string {
  if (a.isSet && b.isSet) return `${a.text} \\cap ${b.text} = {}`;
  if (!a.isSet && !b.isSet) return `${a.text} # ${b.text}`;
  return a.isSet ? `${b.text} \\notin ${a.text}` : `${a.text} \\notin ${b.text}`;
}

/**
 * Returns TLA+ formulas that hold for the cfg's constants and not for those of the counterexample.
 * Each shared atom is blamed on the first pair of operands that share it, because a subset of an
 * overlapping set overlaps too.
 */
export function separatingAssumptions({ scope, model }: Refutation): string[] {
  const { merges, translation } = scope;
  const chosen = model.constants;
  if (merges === undefined || chosen === undefined) return [];
  const operands = (isOpen: boolean): Operand[] =>
    [...translation.samples]
      .filter(([name]) => Object.hasOwn(chosen, name) === isOpen)
      .map(([name, sample]) => operand(name, sample, isOpen ? chosen[name] : undefined));
  const open = operands(true).sort((a, b) => b.inCfg.size - a.inCfg.size);
  const strings = merges.literals
    .filter((text) => text.startsWith('"'))
    .map((text) => operand(text, { depth: 0, atoms: [text] }));
  const named = [...operands(false).sort((a, b) => Number(a.isSet) - Number(b.isSet)), ...strings];
  const blamed = new Set<string>();
  return open.flatMap((a, i) =>
    [...named, ...open.slice(i + 1)].flatMap((b) => {
      if ([...a.inCfg].some((atom) => b.inCfg.has(atom))) return [];
      const shared = [...a.inCounterexample].filter((atom) => b.inCounterexample.has(atom));
      if (shared.every((atom) => blamed.has(atom))) return [];
      for (const atom of shared) blamed.add(atom);
      return [separation(a, b)];
    }),
  );
}
