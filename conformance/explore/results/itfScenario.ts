import { basename } from 'node:path';
import { readItf } from '../../graph/traces/itf.ts';
import { bindingFiles } from '../../model/bindingFiles.ts';
import { specFiles } from '../../model/specFiles.ts';
import { keptFacts } from '../../replay/savedFailure.ts';
import { shownTrace } from '../../report/shownBehaviour.ts';
import { parseCfg } from '../../spec/cfg.ts';
import { readCfgText } from '../../tlc/cfgText.ts';
import { modelValuesIn } from '../../validate/loadModel.ts';
import type { Scenario, Target } from './target.ts';

export async function itfScenario(
  text: string,
  { file, target, cwd }: { file: string; target: Target; cwd: string },
): Promise<Scenario> {
  const { path } = target;
  const given = { from: cwd, ...(target.cfg !== undefined && { cfg: target.cfg }) };
  const { cfg } = path.endsWith('.tla')
    ? await specFiles({ ...given, spec: path })
    : (await bindingFiles({ ...given, path })).files;
  // ITF writes model values as strings.
  const modelValues = modelValuesIn(parseCfg(readCfgText(cfg), cfg));
  const trace = readItf(text, { file, modelValues });
  const title = basename(file);
  const description = trace.facts['description'] ?? '';
  const shown = shownTrace(trace, { title, reason: description });
  const isFailure = keptFacts(trace.facts) !== undefined;
  const steps = shown.steps.map(({ action, args, state }, i) => ({
    action,
    args,
    state,
    ...(isFailure && i === trace.length - 1 && { problem: `Saved failure: ${description}.` }),
  }));
  return { title, description, target, watches: [], steps, lasso: shown.lasso };
}
