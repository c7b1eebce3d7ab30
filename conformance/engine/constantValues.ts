// Evaluates constants under a cfg, as TLA+ text, without starting Java once the spec has been
// parsed.
//
// Invariant: it returns either the values that TLC would compute, or undefined.

import type { ConstantsBy } from '../spec/arguments.ts';
import { formatCfg } from '../spec/cfg.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { isForTlc } from './refused.ts';
import { textOf } from './tlaValues.ts';
import { within } from './value/budget.ts';

const msMax = 2_000;

export const constantValues: ConstantsBy = async (o, names) => {
  const { readConstants } = await import('./readProgram.ts');
  const source = { ...o, cfgText: formatCfg(o.cfg) };
  const syntax = await loadSyntax(o);
  try {
    const find = await readConstants(source, syntax, names);
    const budget = { until: performance.now() + msMax, heapMax: Infinity };
    return within(budget, () => new Map([...find()].map(([name, each]) => [name, textOf(each)])));
  } catch (error) {
    if (isForTlc(error) || error instanceof RangeError) return undefined;
    throw error;
  }
};
