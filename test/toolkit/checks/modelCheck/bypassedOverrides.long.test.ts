/** TLC confirms the state counts that bypassedOverrides.slow.test.ts expects of the engine. */
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { bypasses, cfgOf, dialFiles } from './dialSpecs.ts';

const project = new ToyProject(dialFiles);
afterAll(() => project.remove());

async function stateCounts(cfg: string, line: string): Promise<number[]> {
  const options = {
    module: join(project.root, 'Root.tla'),
    tiny: true,
    timeoutMs: 150_000,
    memoryMb: 512,
  };
  const before = await runTlc({ ...options, cfg });
  const after = await runTlc({ ...options, cfg: `${cfg} ${line}` });
  return [before.distinct, after.distinct];
}

describe.skipIf(!hasJava)('in TLC, an override', () => {
  it.each(bypasses)('of %s misses the original', async (_, next, constants, line) => {
    expect(await stateCounts(cfgOf(`NEXT ${next}`, constants), line)).toEqual([3, 5]);
  });

  it('by a value misses the original too', async () => {
    expect(await stateCounts(cfgOf('NEXT Next', 'First = 1'), 'Start = [Dial] 1')).toEqual([3, 2]);
  });
});
