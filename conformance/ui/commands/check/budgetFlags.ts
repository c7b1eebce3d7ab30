/** Reads the flags of a search within a budget, and writes those that repeat it. */
import { UsageError } from '../../../base/errors/usageError.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import type { SampleBudget } from '../../../checks/modelCheck/checkTypes.ts';
import type { CheckFlags } from '../check.ts';

export function budgetOfFlags(flags: CheckFlags): SampleBudget | undefined {
  const { budget, steps, seed, timeout = Infinity } = flags;
  if ((budget ?? steps) === undefined) {
    if (seed === undefined) return undefined;
    const advice = 'Add --budget SECONDS. A simulation takes its seed as --simulate seed=N.';
    throw new UsageError('flags', '--seed needs --budget or --steps', advice);
  }
  const conflicts = {
    '--simulate': flags.simulate,
    '--dfid': flags.dfid,
    '--distributed': flags.distributed !== undefined,
    '--recover': flags.recover,
    '--checkpoint': flags.checkpoint,
    '--continue': flags.continue,
    '--coverage': flags.coverage,
    '--liveness final': flags.liveness === 'final',
    '--allow-overrides': flags.allowOverrides,
    '--checker tlc': flags.checker === 'tlc',
    '--engine-timeout': flags.engineTimeout,
    'a shorter --timeout': timeout < (budget ?? 0),
  };
  const [conflict] = Object.entries(conflicts).find(([, isUsed]) => isUsed) ?? [];
  if (conflict === undefined) return { seed: seed ?? 1, steps, budgetMs: budget && budget * 1_000 };
  const message = `${budget === undefined ? '--steps' : '--budget'} cannot be combined with ${conflict}`;
  throw new UsageError('flags', message, 'Use only one of them.');
}

/** The other flags that a repetition needs. */
export function keptFlags(flags: CheckFlags): string[] {
  const { library, reach, liveness, checker, memory, jar, deadlock, community, translate } = flags;
  const kept = { library, reach, liveness, checker, memory, jar, deadlock, community, translate };
  const renamed = { 'jar-sha256': flags.jarSha256, 'spec-kind': flags.specKind };
  return Object.entries({ ...kept, ...renamed }).flatMap(([name, value = []]) =>
    typeof value === 'boolean'
      ? `--${value ? '' : 'no-'}${name}`
      : [value].flat().map((each) => `--${name} ${shellWord(String(each))}`),
  );
}
