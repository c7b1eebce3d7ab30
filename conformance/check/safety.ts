// Checks a model's safety properties quickly with the engine, for edit loops such as watch mode.
// Temporal properties, and anything that the engine cannot evaluate, are left to TLC.

import { cfgName, cfgText as cfgTextOf } from '../tlc/cfgText.ts';
import { exploreInTurns, type Explored } from '../engine/explore.ts';
import { loadProgram } from '../engine/loadProgram.ts';
import type { Program } from '../engine/program.ts';
import { isForTlc } from '../engine/refused.ts';
import { formatState, textOf } from '../engine/tlaValues.ts';
import type { Limits } from '../engine/turns.ts';
import type { Value } from '../engine/value/value.ts';
import type { ModelFiles } from './modelInput.ts';
import { grouped } from '../report/columns.ts';
import { nextStep } from '../report/nextStep.ts';
import type { CheckRun } from '../report/schemas/checkReport.ts';
import { formatCfg, parseCfg } from '../spec/cfg.ts';
import { SpecError } from '../spec/specError.ts';
import type { JarOptions } from '../tlc/jar.ts';
import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { type EngineSearch, partingText, type TlcAsked } from './divergence.ts';
import { emptyInit } from './warnings.ts';

type Counts = Pick<TlcResult, 'distinct' | 'generated' | 'depth'>;
export type Found = Pick<TlcResult, 'kind' | 'property' | 'message' | 'trace'> &
  Counts & { readonly verdict: 'ok' | 'violation' };

export interface Safety {
  readonly found?: Found;
  /** The engine's search that produced `found`. */
  readonly search?: EngineSearch;
  /** The reason that the engine left the model to TLC. Set when `found` is absent. */
  readonly left?: string;
  /** The temporal properties, which only TLC checks. */
  readonly temporal: readonly string[];
  /** Under a VIEW or SYMMETRY, the number of states may depend on the search order. */
  readonly mergesStates?: boolean;
}

interface SafetyOptions extends Limits {
  readonly files: ModelFiles;
  /** Whether to check for deadlock. If undefined, the cfg decides. */
  readonly deadlock: boolean | undefined;
  readonly jar: JarOptions | undefined;
  /** Skips the cfg's PROPERTIES. */
  readonly isWithoutProperties?: boolean;
}

export async function safetyOf({ files, deadlock, jar, ...o }: SafetyOptions): Promise<Safety> {
  const { module, libraryPaths, cfg: path } = files;
  try {
    const written = cfgTextOf(path);
    const cfg = parseCfg(written, cfgName(path));
    const { checkDeadlock = true } = cfg;
    const cfgText = o.isWithoutProperties ? formatCfg({ ...cfg, properties: [] }) : written;
    const source = { module, libraryPaths, signal: o.signal, ...(jar && { jar }) };
    const program = await loadProgram({ ...source, cfgText, isOracle: true });
    const { temporal } = program.behaviour;
    const explored = await exploreInTurns(program, {
      ...o,
      checkDeadlock: deadlock ?? checkDeadlock,
    });
    const mergesStates = (cfg.view ?? cfg.symmetry) !== undefined;
    const found = foundOf(program, explored);
    return {
      found,
      search: { program, explored },
      temporal,
      ...(mergesStates && { mergesStates }),
    };
  } catch (error) {
    if (isForTlc(error) || error instanceof SpecError)
      return { left: (error as Error).message, temporal: [] };
    throw error;
  }
}

/**
 * Converts the engine's search result to the form of TLC's. The program must be compiled with
 * `isOracle`, so that it can name the action of each step.
 */
export function foundOf(program: Program, explored: Explored): Found {
  const { verdict, property, trace, distinct, generated, depth } = explored;
  const counts = { distinct, generated, depth };
  if (verdict === 'ok' && distinct === 0)
    return { verdict: 'violation', kind: 'empty', message: emptyInit, trace: [], ...counts };
  if (verdict === 'ok') return { verdict, ...counts };
  const steps = trace.map((state, i) => stepOf(program, trace[i - 1], state));
  const wrong = { verdict: 'violation', ...counts, trace: steps } as const;
  if (verdict === 'deadlock')
    return { ...wrong, kind: 'deadlock', message: 'Deadlock: a state has no successor.' };
  const isStep = program.steps.some(({ name }) => name === property);
  const kind = trace.length === 0 ? 'assume' : isStep ? 'action-property' : 'invariant';
  return { ...wrong, kind, ...(property && { property }), message: `${property} does not hold.` };
}

function stepOf(
  program: Program,
  before: readonly Value[] | undefined,
  after: readonly Value[],
): TlcTraceStep {
  const state = formatState(program.variables, after);
  const step = before && program.judge(before, after);
  return step === undefined
    ? { state }
    : { action: step.action, args: step.args.map(textOf), state };
}

/**
 * Returns an error message if the engine and TLC disagree. Differences that are caused by the
 * search order or by a limit do not count.
 */
export async function differenceOf(
  safety: Safety,
  run: CheckRun,
  asked: TlcAsked,
): Promise<string | undefined> {
  const [engine, tlc] = wordsOf(safety, run) ?? [];
  const { search } = safety;
  if (engine === undefined || search === undefined) return undefined;
  return [
    `error: the engine and TLC differ on ${run.cfg}: the engine finds ${engine}, TLC finds ${tlc}.`,
    await partingText(() => search, run, asked),
    nextStep('disagreement'),
  ].join('\n');
}

const findingOf = ({ property, kind }: Partial<Pick<CheckRun, 'property' | 'kind'>>): string =>
  property ?? kind ?? 'no violation';

/**
 * Returns what each checker found if they disagree, and undefined if they agree or either has no
 * verdict. Step counts are not compared, because TLC counts some steps more than once.
 */
function wordsOf(
  { found, mergesStates = false }: Safety,
  run: CheckRun,
): readonly [engine: string, tlc: string] | undefined {
  if (found === undefined || (run.verdict !== 'ok' && run.verdict !== 'violation'))
    return undefined;
  // TLC checks temporal properties before it has found all states, and stops at a violation.
  if (run.kind === 'liveness') return undefined;
  if (run.verdict !== found.verdict) return [findingOf(found), findingOf(run)];
  // State counts are comparable only after a complete search that did not merge states.
  if (run.verdict !== 'ok' || mergesStates || run.distinct === found.distinct) return undefined;
  return [`${grouped(found.distinct)} distinct states`, grouped(run.distinct)];
}
