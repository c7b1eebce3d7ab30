// Evaluates constants under a cfg, as TLA+ text, without starting Java once the spec has been
// parsed.
//
// Invariant: the result is either the values that TLC would compute, or undefined.

import type { ConstantEvaluator } from '../spec/arguments.ts';
import { formatCfg } from '../spec/cfg.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { shouldFallBackToTlc } from './errors.ts';
import { textOf } from './tlaValues.ts';
import { withinBudget } from './value/budget.ts';

const timeoutMs = 2_000;

export const constantValues: ConstantEvaluator = async (options, names) => {
  const { readConstants } = await import('./readProgram.ts');
  const source = { ...options, cfgText: formatCfg(options.cfg) };
  const syntax = await loadSyntax(options);
  try {
    const evaluate = await readConstants(source, syntax, names);
    const budget = { deadlineMs: performance.now() + timeoutMs, heapMax: Infinity };
    return withinBudget(
      budget,
      () => new Map([...evaluate()].map(([name, each]) => [name, textOf(each)])),
    );
  } catch (error) {
    if (shouldFallBackToTlc(error) || error instanceof RangeError) return undefined;
    throw error;
  }
};
