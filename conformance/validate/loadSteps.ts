// Compiles a spec under the constants of one run.

import { actionCompiler } from '../engine/actionProgram.ts';
import { falseAssumption } from '../engine/assumed.ts';
import { loadProgram } from '../engine/loadProgram.ts';
import { inTurns, type Limits } from '../engine/turns.ts';
import type { Values } from '../recording/recording.ts';
import { UsageError } from '../sources/usageError.ts';
import { formatCfg, type Cfg } from '../spec/cfg.ts';
import { ValueTable } from '../value/table.ts';
import type { TlcLimits } from './batch.ts';
import { RecordedSteps } from './recordedSteps.ts';
import type { TracePlan } from './tracePlan.ts';

/** Throws `Refused` for what the engine does not support. */
export async function loadSteps(
  plan: TracePlan,
  constants: Values,
  o: TlcLimits & Limits,
): Promise<RecordedSteps> {
  const { model, strings } = plan;
  const table = new ValueTable();
  const ofRun = [...constants].map(([name, value]) => ({
    name,
    kind: '=' as const,
    value: table.format(table.intern(value)),
  }));
  // Constraints bound the model, not a run. The properties are among the requirements.
  const cfg: Cfg = {
    ...model.cfg,
    constants: [...model.cfg.constants.filter(({ name }) => !constants.has(name)), ...ofRun],
    invariants: [],
    properties: [],
    constraints: [],
    actionConstraints: [],
  };
  const source = { ...o, cfgText: formatCfg(cfg), stringOrder: strings.orderWith(constants) };
  const program = await loadProgram({ ...source, leaves: [], requirements: model.required });
  const steps = new RecordedSteps(program, await actionCompiler(source, model.syntax), plan);
  const wrong = await inTurns(falseAssumption(program), o);
  if (wrong === undefined) return steps;
  throw new UsageError(
    'spec',
    `Assumption ${wrong.module}.tla:${wrong.line} is false`,
    'Correct the constants in the cfg or in the header of the recording.',
  );
}
