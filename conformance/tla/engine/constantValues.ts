// Evaluates constants and the actions' constant arguments under a cfg, as TLA+ text, without
// starting Java once the spec has been parsed.
//
// Invariant: the result is either the values that TLC would compute, or undefined.

import type { ArgumentEvaluator, ConstantEvaluator } from '../spec/arguments.ts';
import { formatCfg } from '../spec/cfg.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { shouldFallBackToTlc, UnsupportedError } from './errors.ts';
import { textOf } from './tlaValues.ts';
import { withinBudget } from './value/budget.ts';

const timeoutMs = 2_000;

/** Only the evaluation has a time limit, and not the compilation. */
async function unlessTlcIsNeeded<Compiled, Result>(
  compiling: Promise<Compiled>,
  evaluate: (compiled: Compiled) => Result,
): Promise<Result | undefined> {
  try {
    const compiled = await compiling;
    const budget = { deadlineMs: performance.now() + timeoutMs, heapMax: Infinity };
    return withinBudget(budget, () => evaluate(compiled));
  } catch (error) {
    if (shouldFallBackToTlc(error) || error instanceof RangeError) return undefined;
    throw error;
  }
}

export const constantValues: ConstantEvaluator = async (options, names) => {
  const { readConstants } = await import('./readProgram.ts');
  const source = { ...options, cfgText: formatCfg(options.cfg) };
  return unlessTlcIsNeeded(
    readConstants(source, await loadSyntax(options), names),
    (evaluate) => new Map([...evaluate()].map(([name, each]) => [name, textOf(each)])),
  );
};

export const argumentValues: ArgumentEvaluator = async (options, disjuncts, combinationsMax) => {
  const { readArguments } = await import('./readProgram.ts');
  const source = { ...options, cfgText: formatCfg(options.cfg) };
  const compiling = readArguments(source, await loadSyntax(options), disjuncts);
  return unlessTlcIsNeeded(compiling, ({ assumptionsHold, forEachCombination }) => {
    if (!assumptionsHold()) return undefined;
    let count = 0;
    return disjuncts.map((_, index) => {
      const combinations: string[][] = [];
      forEachCombination(index, (values) => {
        count += 1;
        if (count > combinationsMax) throw new UnsupportedError('so many action arguments');
        combinations.push(values.map(textOf));
      });
      return combinations;
    });
  });
};
