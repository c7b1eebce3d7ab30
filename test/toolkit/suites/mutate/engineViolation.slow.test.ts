/**
 * Tests that Bisim's own evaluator (the engine) finds the invariant violations of a mutated spec
 * even if the cfg also has temporal properties, which are left to TLC.
 */
import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { Variants } from '../../../../conformance/tla/engine/variants.ts';
import { engineViolation } from '../../../../conformance/suites/mutate/judge/spec.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const lampModule = String.raw`
EXTENDS Naturals
VARIABLE n
Next == n' = (n + 1) % 3
Spec == n = 0 /\ [][Next]_n /\ WF_n(Next)
SmallInv == n < 3
BackProp == []<>(n = 0)
`;
const limits = { timeoutMs: 60_000, memoryMb: 512, signal: new AbortController().signal };

describe.skipIf(!hasJava)('a mutant of a model with a temporal property', () => {
  const findViolation = async (replacement: string, cfg: string) => {
    const file = await writeModule('Lamp', lampModule);
    const before = await readFile(file, 'utf8');
    const variants = new Variants({ module: file }, [
      { file, before, after: before.replace('% 3', replacement) },
    ]);
    return engineViolation({ variants, index: 0 }, parseCfg(`SPECIFICATION Spec\n${cfg}`), limits);
  };

  it('is killed by the invariant that it breaks', async () => {
    const violation = await findViolation('% 4', 'INVARIANT SmallInv\nPROPERTY BackProp\n');
    expect(violation).toMatchObject({ verdict: 'violated', property: 'SmallInv' });
    expect(violation?.trace).toHaveLength(4);
  });

  it('is not killed by a search for safety if no invariant fails', async () => {
    expect(
      await findViolation('% 1 + 1', 'INVARIANT SmallInv\nPROPERTY BackProp\n'),
    ).toBeUndefined();
    expect(await findViolation('% 4', 'PROPERTY BackProp\n')).toBeUndefined();
  });
});
