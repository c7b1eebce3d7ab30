/**
 * What TLC leaves out of an error, asked of it once more: where in the spec an invariant could not be
 * evaluated, which it tells of initial states alone, and in which initial state, which it tells of
 * random walks alone (measured on 2.18). What must hold: the verdict and the reason are those of the
 * first run; where the second says nothing more, nothing is changed.
 */
import { basename } from 'node:path';
import { addedValues } from '../spec/addedValues.ts';
import { modelValuesOf } from '../spec/instances.ts';
import { formatCfg, type Cfg } from '../spec/cfg.ts';
import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';
import { ValueError } from '../value/valueError.ts';
import { ValueTable } from '../value/table.ts';

const moduleName = 'BisimWhere';
/** One state, or those of Init once more: who waits longer would rather have the error as it is. */
const askMsMax = 60_000;

export async function locateEvaluationError(
  found: TlcResult,
  cfg: Cfg,
  o: TlcOptions,
): Promise<TlcResult> {
  const isEvaluation = found.kind === 'evaluation' || found.kind === 'assert';
  if (!isEvaluation || cfg.invariants.length === 0 || o.signal?.aborted) return found;
  const last = found.trace?.at(-1);
  const timeoutMs = Math.min(o.timeoutMs, askMsMax);
  const { checkpoints: _, ...rest } = o;
  const plain = { ...rest, workers: 1, coverage: false, timeoutMs };
  if (last === undefined) {
    if (found.initial > 0) return found;
    const simulate = { num: 1, depth: 1, seed: 0 };
    const { trace } = await runTlc({ ...plain, mode: { simulate } });
    return trace?.length === 1 ? { ...found, trace } : found;
  }
  if (found.location !== undefined) return found;
  const there = await startingAt(last, cfg, plain);
  const again = there === undefined ? undefined : await runTlc(there);
  if (again?.kind !== found.kind || again.location === undefined) return found;
  return { ...found, location: again.location, message: fuller(found.message, again.message) };
}

/** A depth-first search says that an invariant failed, and not why. */
function fuller(first = '', second = ''): string {
  return /^Evaluating [^\n]+ failed\.$/.test(first) ? `${first}\n${second}` : first;
}

/** The spec with this state as its only one. */
async function startingAt(
  step: TlcTraceStep,
  cfg: Cfg,
  o: TlcOptions,
): Promise<TlcOptions | undefined> {
  const table = new ValueTable();
  const modelValues = new Set<string>();
  const variables = Object.entries(step.state);
  try {
    const values = variables.map(([name, text]) => {
      const id = table.parse(text);
      modelValuesOf(table.value(id), modelValues);
      return `  /\\ ${name} = ${table.format(id)}`;
    });
    const { lines, constants } = await addedValues(modelValues, cfg, o);
    const text = [
      `---- MODULE ${moduleName} ----`,
      `EXTENDS ${basename(o.module, '.tla')}, TLC`,
      ...lines,
      `${moduleName}Init ==\n${values.join('\n')}`,
      `${moduleName}Next ==\n${variables.map(([name]) => `  /\\ ${name}' = ${name}`).join('\n')}`,
      '====',
      '',
    ].join('\n');
    const only = {
      init: `${moduleName}Init`,
      next: `${moduleName}Next`,
      invariants: cfg.invariants,
      properties: [],
      constraints: [],
      actionConstraints: [],
      checkDeadlock: false,
      constants,
    };
    const modules = [...(o.modules ?? []), { name: moduleName, text }];
    return { ...o, mode: 'check', modules, root: moduleName, cfg: formatCfg(only) };
  } catch (error) {
    if (error instanceof ValueError) return undefined;
    throw error;
  }
}
