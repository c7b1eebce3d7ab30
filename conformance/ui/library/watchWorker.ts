// The worker thread of `watchSteps`. It checks one step at a time, each with its own time limit.

import { workerData } from 'node:worker_threads';
import { shouldFallBackToTlc, withinBudget } from '../../tla/engine/entry/values.ts';
import { createJobHandler } from '../../project/tasks/workerJob.ts';
import { decodeValue } from '../../project/recording/decodeValue.ts';
import type { JsonValue } from '../../project/recording/encodeValue.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { modelFiles } from '../../project/config/bindingFiles.ts';
import { projectRoot } from '../../project/config/specFiles.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import { cfgTextOf } from '../../tla/tlc/cfgText.ts';
import { refusalError, refusalSummary } from './createOracle.ts';
import { modelValuesIn } from '../../tla/spec/cfgValues.ts';
import type { StepCheckResult, WatchedStep, WatchSetup } from './watchSteps.ts';
import { loadOracle, type Refusal } from '../../checks/validate/oracle.ts';

type View = Readonly<Record<string, TlaValue>>;

class Refused extends Error {
  constructor(readonly refusal: Refusal) {
    super();
  }
}

const stepMsMax = 1_000;

const { from, ...binding } = workerData as WatchSetup;
const initialization = initialize();

async function initialize() {
  const oracle = await loadOracle(
    { ...binding, view: (state: View) => state },
    { from },
    (refusal) => new Refused(refusal),
  );
  const { cfg } = await modelFiles(binding, { from }, projectRoot(from));
  return { oracle, modelValues: modelValuesIn(parseCfg(cfgTextOf(cfg), cfg)) };
}
// Avoid an unhandled rejection. The first step awaits this promise and reports the error.
initialization.catch(() => undefined);

export const run = createJobHandler<WatchedStep, StepCheckResult>('the steps', async (step) => {
  const { oracle, modelValues } = await initialization;
  const view = (state: JsonValue): View => decodeValue(state, 'the state', { modelValues }) as View;
  const startMs = performance.now();
  const elapsedMs = (): number => performance.now() - startMs;
  try {
    const budget = { deadlineMs: startMs + stepMsMax, heapMax: Infinity };
    withinBudget(budget, () => oracle.step(view(step.before), view(step.after)));
    return { ms: elapsedMs() };
  } catch (error) {
    if (shouldFallBackToTlc(error)) return { isUndecided: true, ms: elapsedMs() };
    if (!(error instanceof Refused)) throw error;
    const { action, location, message } = refusalError(error.refusal);
    const summary = refusalSummary(error.refusal);
    return { refused: { action, location, message }, summary, ms: elapsedMs() };
  }
});
