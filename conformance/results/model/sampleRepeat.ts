import { shellWord } from '../../base/text/shellWord.ts';
import type { Sample } from '../schemas/sample.ts';
import { modelArguments, type ModelFlags } from '../../project/config/flagModel/modelFlags.ts';

/** Adds the command that repeats the search, if it took a step. */
export function withRepeat(
  sample: Sample,
  spec: string,
  cfg: string,
  flags: readonly string[],
  modelFlags?: ModelFlags,
): Sample {
  const model = ['bisim', 'check', spec, ...modelArguments(cfg, modelFlags)]
    .map(shellWord)
    .join(' ');
  const budget = `--seed ${sample.seed} --steps ${sample.repeatSteps.join()}`;
  return sample.steps > 0 ? { ...sample, repeat: [model, ...flags, budget].join(' ') } : sample;
}
