/**
 * Judges one mutant of a spec: the engine or TLC checks the model's properties on it; where they hold, its graph is
 * compared with the spec's own, and replayed on the code, which no longer fits if the replay is worth
 * anything. What must hold: a survivor is called a hole unless it is shown to be none.
 */
import { basename } from 'node:path';
import type { StateGraph } from '../graph/graph.ts';
import { withEvaluatedLasso } from '../check/counterexample.ts';
import { type GraphOptions, graphOfModel, type PreparedModel } from '../spec/graphOf.ts';
import { SpecError } from '../spec/specError.ts';
import { runTlc } from '../tlc/run.ts';
import type { TlcResult } from '../tlc/result.ts';
import { applyEdit, type Mutant } from './edit.ts';
import type { EngineEdits } from './engineEdits.ts';
import { firstFailure, type OnCode } from './firstFailure.ts';
import { sameGraph } from './sameGraph.ts';
import { firstLine, type MutantJudgement } from './verdict.ts';

export interface SpecSetting extends OnCode {
  readonly tlc: GraphOptions;
  readonly model: PreparedModel;
  readonly graph: StateGraph;
  readonly texts: ReadonlyMap<string, string>;
  readonly engine: EngineEdits;
}

type Verdict = Omit<MutantJudgement, 'seconds'>;

export async function judgeSpec(mutant: Mutant, setting: SpecSetting): Promise<MutantJudgement> {
  const begun = performance.now();
  const byEngine = await setting.engine.kill(mutant);
  const verdict = byEngine ?? { ...(await judged(mutant, setting)), judgedBy: 'tlc' as const };
  return { ...verdict, seconds: (performance.now() - begun) / 1_000 };
}

const killed = (by: string, reason: string): Verdict => ({ verdict: 'killed', by, reason });

async function judged(mutant: Mutant, setting: SpecSetting): Promise<Verdict> {
  const { tlc: options, model, graph } = setting;
  const modules = moduleOf(mutant, setting, mutant);
  try {
    const { tlc, graph: mutated } = await graphOfModel(model, {
      ...options,
      modules,
      mayStandStill: true,
    });
    if (tlc.verdict !== 'ok' || mutated === undefined)
      return refused(await withEvaluatedLasso(tlc, { ...options, modules, cfg: model.cfg }), graph);
    if (sameGraph(graph, mutated)) return await unchanged(mutant, setting);
    const { failure } = await firstFailure(mutated, { ...setting, mayStandStill: true });
    if (failure !== undefined) return killed('replay', firstLine(failure));
    const change = `${graph.nodeCount} states and ${graph.edgeCount} edges become ${mutated.nodeCount} and ${mutated.edgeCount}`;
    return { verdict: 'hole', by: '', reason: `${change}; no property and no replay sees it` };
  } catch (error) {
    if (error instanceof SpecError) return killed('TLC', firstLine(error.message));
    throw error;
  }
}

function moduleOf(
  mutant: Mutant,
  { texts }: SpecSetting,
  piece: Mutant['probe'],
): { name: string; text: string }[] {
  const text = texts.get(mutant.file) ?? '';
  return [{ name: basename(mutant.file, '.tla'), text: applyEdit(text, piece) }];
}

/** A mutant whose search has found so many times the states of the spec is taken for endless. */
const endlessTimes = 10;

function refused(tlc: TlcResult, real: StateGraph): Verdict {
  const { verdict, kind, message = '' } = tlc;
  if (verdict === 'violation') {
    const steps = tlc.trace?.length ?? 0;
    const named = tlc.property === undefined || /^line \d/.test(tlc.property);
    const by = named ? (kind ?? 'a property') : (tlc.property ?? '');
    return killed(by, `fails after ${steps} states`);
  }
  if (kind === 'parse' || kind === 'config') {
    return { verdict: 'invalid', by: '', reason: firstLine(message) };
  }
  if (kind === 'timeout' || kind === 'memory') {
    if (tlc.distinct >= endlessTimes * real.nodeCount)
      return killed('limit', `the model no longer ends within its ${kind} limit`);
    // A larger model, or a busy machine: no property and no replay has seen anything.
    throw new Error(
      `TLC did not finish the mutated model within its ${kind === 'timeout' ? 'time' : 'memory'} limit`,
    );
  }
  if (verdict === 'unknown' || kind === 'disk' || kind === 'crash') {
    throw new Error(`TLC: ${kind} ${firstLine(message)}`);
  }
  return killed('TLC', firstLine(message) || (kind ?? verdict));
}

/** The same graph: is the place evaluated at all? Something that fails there tells. */
async function unchanged(mutant: Mutant, setting: SpecSetting): Promise<Verdict> {
  const modules = moduleOf(mutant, setting, mutant.probe);
  const probed = await runTlc({ ...setting.tlc, modules, mode: 'check' });
  if (probed.verdict === 'ok') {
    const reason = 'no state of this model evaluates it';
    return { verdict: 'outside', by: '', reason };
  }
  const reason = 'the graph is the same, state by state and step by step';
  return { verdict: 'equivalent', by: '', reason };
}
