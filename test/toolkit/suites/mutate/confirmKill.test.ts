/**
 * A spec mutant is killed when a property fails on it. Both Bisim's own evaluator (the engine) and
 * TLC check the mutant. If they disagree, the result must be an error that names the mutant and the
 * expression at which they diverge.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  asModule,
  checkWithTlc,
  confirmKill,
} from '../../../../conformance/suites/mutate/judge/spec.ts';
import type { SeededSpecMutant } from '../../../../conformance/suites/mutate/judge/spec.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule, folder } = createSpecFolder();

const counterModule = String.raw`EXTENDS Naturals
VARIABLE n
Init == n = 0
Next == n < 4 /\ n' = n + 1
SafeInv == n < 5`;

const reason = 'SafeInv fails after 6 states';

describe.skipIf(!hasJava)('a mutant that both the engine and TLC check', () => {
  const cfgText = 'INIT Init\nNEXT Next\nINVARIANT SafeInv\nCHECK_DEADLOCK FALSE\n';
  // The engine gets the unpatched spec while TLC gets the mutant, so the two diverge at the mutated
  // expression.
  const source = { module: join(folder, 'Counter.tla'), cfgText };
  let mutant: SeededSpecMutant;
  let tlcResult: Awaited<ReturnType<typeof checkWithTlc>>;

  beforeAll(async () => {
    const module = await writeModule('Counter', counterModule);
    const modules = asModule(module, (await readFile(module, 'utf8')).replace('n < 4', 'n < 9'));
    const limits = { timeoutMs: 60_000, memoryMb: 512, signal: new AbortController().signal };
    const mutated = { module, modules, cfg: cfgText, tiny: true, ...limits };
    mutant = { id: 'M1', model: 'MCCounter', property: 'SafeInv', mutated };
    tlcResult = await checkWithTlc(mutated);
  });

  it('is killed by both if they report the same property and length', async () => {
    expect(await confirmKill(mutant, { reason, length: 6, source }, tlcResult)).toEqual({
      verdict: 'killed',
      reason,
      judgedBy: 'engine and tlc',
    });
  });

  it('is an error if TLC reaches no verdict', async () => {
    const timedOut = {
      ...tlcResult,
      verdict: 'unknown',
      kind: 'timeout',
      message: '600 s',
    } as const;
    expect(await confirmKill(mutant, { reason, length: 6, source }, timedOut)).toEqual({
      verdict: 'error',
      reason: 'timeout: 600 s',
      judgedBy: 'tlc',
    });
  });

  it('is an error that shows the diverging expression if the engine finds another length', async () => {
    const engine = { reason: 'SafeInv fails after 7 states', length: 7, source };
    await expect(confirmKill(mutant, engine, tlcResult)).rejects.toThrow(
      /M1 in MCCounter.*TLC "SafeInv fails after 6 states". They diverge at Counter.tla:5:9, `n < 9`.*\n {2}from n = 4\n/,
    );
  });

  it.each([
    ['no violation', { verdict: 'ok' }],
    ['another violation', { kind: 'deadlock', property: 'Deadlock' }],
  ] as const)('is an error if TLC finds %s', { tags: 'slow' }, async (_, found) => {
    await expect(
      confirmKill(mutant, { reason, length: 6, source }, { ...tlcResult, ...found }),
    ).rejects.toMatchObject({ code: 'engines-differ' });
  });
});
