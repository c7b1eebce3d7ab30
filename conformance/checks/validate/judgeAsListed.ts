/**
 * Judges the validation of a listed model's own traces as a part of its project. It can only turn an inconclusive
 * result into a pass, so a passing validation does none of this work.
 */
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { concludeAgain } from '../../base/verdict/conclude.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import { modelOfCfg, mustPassInFull, type ListedModel } from '../../project/config/listedModels.ts';
import { modelOfTraces } from '../../project/config/modelOfTraces.ts';
import { lastStepGroup } from './stricterReadings.ts';
import {
  limitsOf,
  type ValidateOptions,
  type ValidateOutcome,
  type ValidationTarget,
} from './validateTraces.ts';

interface Validation {
  readonly target: ValidationTarget;
  readonly traces: readonly string[];
  readonly options: ValidateOptions;
}

export async function judgeAsListed(
  outcome: ValidateOutcome,
  { target, traces, options }: Validation,
): Promise<ValidateOutcome> {
  const { files } = target;
  const { signal = new AbortController().signal, from = process.cwd() } = options;
  const isDecided = outcome.traces.every(({ verdict }) => verdict === 'accepted');
  if (outcome.verdict !== 'unknown' || !isDecided || signal.aborted) return outcome;
  const listed = await modelOfCfg(files.cfg);
  if (listed?.module !== files.module) return outcome;
  // The model's own traces come from no program, so no code is left untested by what they omit. Nothing
  // ties a program's recordings to the code that other models replay.
  if ((await modelOfTraces(traces, from))?.cfg !== files.cfg) return outcome;
  const standIns = (models: readonly ListedModel[]): Promise<readonly ListedModel[]> =>
    Promise.resolve(models);
  const { timeoutMs, memoryMb } = limitsOf(target, options);
  const { leaveToListedModels } = await import('../modelCheck/takenElsewhere.ts');
  const cache = cacheFolder('results');
  const settings = { timeoutMs, memoryMb, signal, cache, seed: 1, jar: options.jar?.jar };
  const left = await leaveToListedModels(outcome, { files, settings, standIns });
  const gaps = mustPassInFull(listed.row) ? left.map(acceptLastStep) : left;
  const { verdict, ...conclusion } = concludeAgain(
    { claims: outcome.claims, gaps },
    outcome.strict,
  );
  return { ...outcome, ...conclusion, verdict: verdict === 'ok' ? 'ok' : 'unknown' };
}

/** A simulation ends with the step that crosses a constraint. A search checks that step too. */
function acceptLastStep(found: Gap): Gap {
  if (found.id !== 'beyond-graph' || found.group !== lastStepGroup) return found;
  const accepted = 'only its last step crosses the bound, and the model’s check covers such steps';
  return { accepted, ...found };
}
