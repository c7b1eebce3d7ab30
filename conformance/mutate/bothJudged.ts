// One mutant, judged by the engine and by TLC. What must hold: they say the same, property and number of states, or the
// mutant is an error that names the expression on which they part.

import { exploreInTurns } from '../engine/explore.ts';
import { loadProgram, type ModelSource } from '../engine/loadProgram.ts';
import type { Limits } from '../engine/turns.ts';
import { partingText, type EngineSearch } from '../check/divergence.ts';
import { nextStep } from '../report/nextStep.ts';
import { UsageError } from '../sources/usageError.ts';
import { parseCfg } from '../spec/cfg.ts';
import type { MutantRun, MutantVerdict } from './specMutant.ts';

interface ByEngine {
  readonly verdict: MutantVerdict;
  /** The patched spec. */
  readonly source: ModelSource;
}

export async function bothJudged(
  { id, model }: { readonly id: string; readonly model: string },
  { verdict: byEngine, source }: ByEngine,
  run: MutantRun,
): Promise<MutantVerdict> {
  const byTlc = run.verdict;
  const seconds = byEngine.seconds + byTlc.seconds;
  if (byTlc.verdict === byEngine.verdict && byTlc.reason === byEngine.reason)
    return { ...byEngine, seconds, judgedBy: 'engine and tlc' };
  // It was kept from a verdict, by a limit say: that is told as it is.
  if (byTlc.verdict === 'error') return { ...byTlc, seconds };
  const both = `the engine says "${byEngine.reason}", TLC "${byTlc.reason}"`;
  const where = await partingText(() => searchOf(source, run.asked), run.result, run.asked);
  throw new UsageError(
    'engines-differ',
    `of ${id} in ${model} ${both}. ${where}`,
    nextStep('disagreement'),
  );
}

/** The program that killed it was read among other mutants: its lines are those of no file. */
async function searchOf(source: ModelSource, limits: Limits): Promise<EngineSearch> {
  const program = await loadProgram({ ...source, isOracle: true });
  const { checkDeadlock = true } = parseCfg(source.cfgText);
  const explored = await exploreInTurns(program, { ...limits, checkDeadlock });
  return { program, explored };
}
