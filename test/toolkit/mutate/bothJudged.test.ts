/** A mutant on which the engine and TLC differ is an error that names it, and the expression on which they part. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { bothJudged } from '../../../conformance/mutate/bothJudged.ts';
import { runSpecMutant, type MutantRun } from '../../../conformance/mutate/specMutant.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';

const { specIn, folder } = writtenSpecs();

const counter = String.raw`EXTENDS Naturals
VARIABLE n
Init == n = 0
Next == n < 4 /\ n' = n + 1
SafeInv == n < 5`;

const mutant = { id: 'M1', model: 'MCCounter' };
const killed = { verdict: 'killed', reason: 'SafeInv fails after 6 states', seconds: 1 } as const;

describe.skipIf(!hasJava)('a mutant that both judge', () => {
  const cfgText = 'INIT Init\nNEXT Next\nINVARIANT SafeInv\nCHECK_DEADLOCK FALSE\n';
  // The engine has the text without the patch.
  const source = { module: join(folder, 'Counter.tla'), cfgText };
  let run: MutantRun;

  beforeAll(async () => {
    const [module, cfg] = [await specIn('Counter', counter), join(folder, 'Counter.cfg')];
    await writeFile(cfg, cfgText);
    const patch = { id: 'M1', file: 'Counter.tla', find: 'n < 4', replace: 'n < 9' };
    const limits = { timeoutMs: 60_000, memoryMb: 512, signal: new AbortController().signal };
    const model = { module, cfg, modules: [module], libraries: [] };
    run = await runSpecMutant({ patch, file: module, property: 'SafeInv', ...model, ...limits });
  });

  it('is killed by both where they name one property and one length', async () => {
    expect(await bothJudged(mutant, { verdict: killed, source }, run)).toEqual({
      ...killed,
      seconds: 1 + run.verdict.seconds,
      judgedBy: 'engine and tlc',
    });
  });

  it('is what TLC says where that came to no verdict', async () => {
    const late = { verdict: 'error', reason: 'timeout: 600 s', seconds: 600 } as const;
    const judged = await bothJudged(mutant, { verdict: killed, source }, { ...run, verdict: late });
    expect(judged).toEqual({ ...late, seconds: 601 });
  });

  it.each([
    ['another property', { ...killed, reason: 'TypeOK fails after 6 states' }],
    ['another length', { ...killed, reason: 'SafeInv fails after 7 states' }],
    ['no violation', { ...killed, verdict: 'survived', reason: 'SafeInv holds' } as const],
  ])('is an error with the expression where the engine finds %s', async (_, verdict) => {
    await expect(bothJudged(mutant, { verdict, source }, run)).rejects.toThrow(
      /M1 in MCCounter.*TLC "SafeInv fails after 6 states". They part at Counter.tla:5:9, `n < 9`.*\n {2}from n = 4\n/,
    );
  });
});
