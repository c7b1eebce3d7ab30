/**
 * Evaluates a list of expressions with TLC or the engine in a single run, one expression per state.
 */
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import type { Value } from '../../../../conformance/tla/engine/value/value.ts';
import { ValueTable } from '../../../../conformance/tla/value/table.ts';

interface ExpressionModel {
  readonly module: string;
  readonly cfg?: string;
  readonly count: number;
}

/**
 * Returns a module whose successive states hold the values of the expressions. Its last state
 * violates the invariant `Goes`, so the counterexample lists all the values.
 */
export const moduleOf = (expressions: readonly string[], definitions = ''): string => `
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC
VARIABLES at, value
${definitions}
Of(i) == CASE ${expressions.map((expression, i) => `i = ${i + 1} -> (${expression})`).join('\n  [] ')}
Init == at = 0 /\\ value = 0
Next == at < ${expressions.length} /\\ at' = at + 1 /\\ value' = Of(at + 1)
Goes == at < ${expressions.length}
`;

export const cfgText = (cfg = ''): string => `INIT Init\nNEXT Next\nINVARIANT Goes\n${cfg}\n`;

/**
 * Returns the values up to the first expression that TLC cannot evaluate. Throws if there is no
 * trace.
 */
export async function valuesByTlc({ module, cfg }: ExpressionModel): Promise<readonly Value[]> {
  const result = await runTlc({
    module,
    cfg: cfgText(cfg),
    timeoutMs: 120_000,
    memoryMb: 512,
    tiny: true,
  });
  const table = new ValueTable();
  const trace = result.trace ?? [];
  if (trace.length === 0) throw new Error(result.message ?? 'TLC shows no trace');
  return trace.slice(1).map(({ state }) => fromTla(table.value(table.parse(state['value']!))));
}

export async function valuesByEngine({ module, cfg }: ExpressionModel): Promise<readonly Value[]> {
  const program = await loadProgram({ module, cfgText: cfgText(cfg) });
  const { trace } = explore(program, { checkDeadlock: true });
  return trace.slice(1).map((values) => values[1]!);
}
