import { shellWord } from '../../base/text/shellWord.ts';
import type { Sample } from '../schemas/sample.ts';

/** Adds the command that repeats the search, if it took a step. */
export function withRepeat(
  sample: Sample,
  spec: string,
  cfg: string,
  flags: readonly string[],
): Sample {
  const model = `bisim check ${shellWord(spec)} --config ${shellWord(cfg)}`;
  const budget = `--seed ${sample.seed} --steps ${sample.repeatSteps.join()}`;
  return sample.steps > 0 ? { ...sample, repeat: [model, ...flags, budget].join(' ') } : sample;
}
