/**
 * An oracle checks each step of a running program against a spec, possibly for hours. It must not
 * retain memory for the values that it has seen, such as distinct strings and logs of different
 * lengths.
 */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const notesSpec = String.raw`
EXTENDS Sequences
VARIABLES last, log
Init == last = "" /\ log = <<>>
Write == last' # last /\ log' = Append(log, "x")
Forget == log' = <<>> /\ UNCHANGED last
Next == Write \/ Forget
`;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

async function heapMb(): Promise<number> {
  // Finalization callbacks run in later turns of the event loop.
  for (let turn = 0; turn < 3; turn++) {
    collectGarbage();
    await setImmediate();
  }
  return process.memoryUsage().heapUsed / 2 ** 20;
}

describe.skipIf(!hasJava)('an oracle', () => {
  it('uses no more memory after 120,000 steps than after 20,000', async () => {
    const module = await writeModule('Notes', notesSpec);
    const cfgText = 'INIT Init\nNEXT Next\n';
    const program = await loadProgram({ module, cfgText, withStepCheck: true });
    const text = (step: number): string => `${step} ${'note '.repeat(20)}`;
    const checkSteps = async (from: number, to: number): Promise<void> => {
      for (let step = from; step < to; step++) {
        const log = fromTla(Array<string>(step % 10).fill('x'));
        const longerLog = fromTla(Array<string>((step % 10) + 1).fill('x'));
        const allowed = program.judge(
          [fromTla(text(step)), log],
          [fromTla(text(step + 1)), longerLog],
        );
        if (allowed?.action !== 'Write') throw new Error(`step ${step} is refused`);
        if (step % 10_000 === 0) await setImmediate();
      }
    };
    await checkSteps(0, 20_000);
    const before = await heapMb();
    await checkSteps(20_000, 120_000);
    expect((await heapMb()) - before).toBeLessThan(4);
  });
});
