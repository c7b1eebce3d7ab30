/**
 * Tests recordings of several processes. Events that are not causally ordered by a message may have
 * happened in any order, so a run is rejected only if none of those orders is a behaviour of the
 * spec.
 */
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import {
  boundModel,
  type BoundModel,
} from '../../../../conformance/project/config/bindingFiles.ts';
import { createRecorder, type Recorder } from '../../../../conformance/recorder.ts';
import type {
  ValidatedTrace,
  ValidateOptions,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import type { Binding } from '../../../../conformance/project/binding/binding.ts';
import { hasJava } from '../../tlcPresent.ts';
import { Recordings } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

/** The holder of a pen, which acts as a lock, increments a count of all writes. */
const spec = `---- MODULE Pen ----
EXTENDS Naturals
VARIABLES holder, written
vars == <<holder, written>>
Who == {"ann", "bob", "cy"}
Init == holder = "nobody" /\\ written = 0
Take(c) == holder = "nobody" /\\ holder' = c /\\ UNCHANGED written
Write(c) == holder = c /\\ written' = written + 1 /\\ UNCHANGED holder
Give(c) == holder = c /\\ holder' = "nobody" /\\ UNCHANGED written
Next == \\/ \\E c \\in Who : Take(c)
        \\/ \\E c \\in Who : Write(c)
        \\/ \\E c \\in Who : Give(c)
Spec == Init /\\ [][Next]_vars
====
`;

async function bindPenSpec(
  bindingOverrides: Partial<Binding<unknown>> = {},
  text = spec,
): Promise<BoundModel> {
  const path = recordings.path('binding.ts');
  writeFileSync(recordings.path('Pen.tla'), text);
  writeFileSync(recordings.path('Pen.cfg'), 'SPECIFICATION Spec\n');
  writeFileSync(path, '');
  const actions = { Take: () => undefined, Write: () => undefined, Give: () => undefined };
  const files = { spec: recordings.path('Pen.tla'), model: recordings.path('Pen.cfg') };
  const binding = {
    name: 'pen',
    ...files,
    init: () => 0,
    view: () => ({}),
    actions,
    ...bindingOverrides,
  };
  return boundModel(binding, { path, from: recordings.folder });
}

interface Turn {
  readonly process: string;
  /** The count that the process recorded after its own write. */
  readonly written: number | string;
  readonly clocks: readonly [take: number, write: number, give: number];
}

/**
 * Writes recordings in which each process takes the pen once, writes and gives it back, without
 * sending any messages.
 */
function writeTurns(run: string, turns: readonly Turn[]): string[] {
  return turns.map(({ process, written, clocks: [take, write, give] }) => {
    const args = { c: process };
    return recordings.write(`${run}-${process}`, [
      { bisim: 'trace', version: 1, process, run, clock: 0 },
      { clock: take, action: 'Take', args },
      { clock: write, action: 'Write', args, changed: { written } },
      { clock: give, action: 'Give', args },
    ]);
  });
}

function recordRun(
  run: string,
  scenario: (recorderOf: (process: string) => Recorder) => void,
): string[] {
  const recorders = new Map<string, Recorder>();
  const path = (process: string): string => recordings.path(`${run}-${process}`);
  scenario((process) => {
    const recorder =
      recorders.get(process) ?? createRecorder({ file: path(process), process, run });
    recorders.set(process, recorder);
    return recorder;
  });
  for (const recorder of recorders.values()) recorder.close();
  return [...recorders.keys()].map(path);
}

/**
 * Returns each run's result by the run's name. `matched` counts the events that the spec accepted.
 */
async function validateByName(
  files: readonly string[],
  options: ValidateOptions = {},
  bindingOverrides: Partial<Binding<unknown>> = {},
): Promise<Record<string, ValidatedTrace>> {
  const { traces } = await validateTraces(await bindPenSpec(bindingOverrides), files, {
    from: recordings.folder,
    explain: false,
    ...options,
  });
  return Object.fromEntries(traces.map((trace) => [trace.name, trace]));
}

describe.skipIf(!hasJava)('recordings of concurrent processes', () => {
  it('are accepted if some order of their events is a behaviour, regardless of their clocks', async () => {
    const files = [
      ...writeTurns('equal', [
        { process: 'ann', written: 3, clocks: [1, 2, 3] },
        { process: 'bob', written: 2, clocks: [1, 2, 3] },
        { process: 'cy', written: 1, clocks: [1, 2, 3] },
      ]),
      ...writeTurns('skewed', [
        { process: 'ann', written: 2, clocks: [10, 20, 30] },
        { process: 'bob', written: 1, clocks: [1015, 1025, 1035] },
      ]),
    ];
    const { equal, skewed } = await validateByName(files);
    expect(equal).toMatchObject({ verdict: 'accepted', matched: 9 });
    expect(equal!.notes.join()).toContain('concurrent events were reordered');
    expect(skewed).toMatchObject({ verdict: 'accepted', matched: 6 });
  });

  it('are rejected if no order is a behaviour, at the event that no order gets past', async () => {
    const files = writeTurns('torn', [
      { process: 'ann', written: 2, clocks: [1, 2, 3] },
      // No process recorded a count of 3.
      { process: 'bob', written: 4, clocks: [1, 2, 3] },
      { process: 'cy', written: 1, clocks: [1, 2, 3] },
    ]);
    const { torn: countSkipped } = await validateByName(files, { explain: true });
    expect(countSkipped).toMatchObject({ verdict: 'rejected', matched: 7 });
    expect(countSkipped!.rejection).toMatchObject({
      event: { file: 'torn-bob', line: 3, actions: ['Write'] },
      differences: [{ variable: 'written', recorded: '4', expected: '3' }],
    });
  });

  it('are rejected with the guard that is false in all orders', async () => {
    const files = recordRun('both', (recorderOf) => {
      for (const c of ['ann', 'bob']) recorderOf(c).record('Take', { c }, { holder: c });
    });
    const { both } = await validateByName(files, { explain: true });
    expect(both).toMatchObject({ verdict: 'rejected', matched: 1 });
    expect(both!.rejection!.falseGuard!.text).toBe('holder = "nobody"');
  });

  it('are rejected if the spec cannot compare a recorded value', async () => {
    const files = writeTurns('strange', [
      { process: 'ann', written: 'once', clocks: [1, 2, 3] },
      { process: 'bob', written: 1, clocks: [1, 2, 3] },
    ]);
    const { strange } = await validateByName(files, { explain: true });
    expect(strange).toMatchObject({ verdict: 'rejected', matched: 4 });
    expect(strange!.rejection).toMatchObject({
      event: { file: 'strange-ann', line: 3 },
      differences: [{ variable: 'written', recorded: '"once"', expected: '2' }],
    });
    const tlcOnly = spec.replace('Naturals', 'Naturals, TLC\nASSUME TLCSet(999, 0)');
    const options = { from: recordings.folder, explain: false };
    const [byTlc] = (await validateTraces(await bindPenSpec({}, tlcOnly), files, options)).traces;
    expect(byTlc).toMatchObject({ verdict: 'rejected', matched: 4, judgedBy: 'tlc' });
    expect(byTlc!.rejection!.tlc).toContain('Attempted to check equality');
  });

  it('are never reordered so that a message is received before it is sent', async () => {
    /** Ann still holds the pen when Bob takes it after receiving her message. */
    const recordHandover = (
      run: string,
      sendMessage: (from: Recorder, to: Recorder) => void,
    ): string[] =>
      recordRun(run, (recorderOf) => {
        const [ann, bob] = [recorderOf('ann'), recorderOf('bob')];
        // Bob's clock is ahead of Ann's, so her message does not advance it.
        for (let i = 0; i < 2; i++) {
          bob.record('Take', { c: 'bob' });
          bob.record('Give', { c: 'bob' });
        }
        ann.record('Take', { c: 'ann' });
        sendMessage(ann, bob);
        bob.record('Take', { c: 'bob' });
        bob.record('Give', { c: 'bob' });
        sendMessage(bob, ann);
        ann.record('Give', { c: 'ann' });
      });
    const files = [
      // In the run 'told' the processes exchange messages. In 'untold' they do not.
      ...recordHandover('told', (from, to) => to.receive(from.send())),
      ...recordHandover('untold', () => undefined),
    ];
    const traces = await validateByName(files);
    expect(traces).toMatchObject({
      told: { verdict: 'rejected', matched: 5 },
      untold: { verdict: 'accepted', matched: 8 },
    });
  });

  it('may contain events of several actions, and omit the actions that the binding declares silent', async () => {
    const recordAnnAndBob = (run: string, writeCounts: readonly number[]): string[] =>
      recordRun(run, (recorderOf) => {
        for (const [i, c] of ['ann', 'bob'].entries()) {
          recorderOf(c).record(['Take', 'Write'], { c }, { holder: c, written: writeCounts[i]! });
          recorderOf(c).record('Write', { c }, { written: writeCounts[i]! + 1 });
        }
      });
    const files = [
      ...recordAnnAndBob('first', [1, 3]),
      ...recordAnnAndBob('second', [3, 1]),
      ...recordAnnAndBob('mixed', [1, 2]),
    ];
    const traces = await validateByName(files, {}, { silent: ['Give'], silentMax: 1 });
    expect(traces).toMatchObject({
      first: { verdict: 'accepted' },
      second: { verdict: 'accepted' },
      mixed: { verdict: 'rejected', matched: 3 },
    });
  });

  it('are inconclusive if not all orders were tried', async () => {
    const files = writeTurns('open', [
      { process: 'ann', written: 2, clocks: [1, 2, 3] },
      { process: 'bob', written: 1, clocks: [1, 2, 3] },
    ]);
    const options = { from: recordings.folder, stepsMax: 3 };
    const { verdict, traces, problems } = await validateTraces(await bindPenSpec(), files, options);
    expect(verdict).toBe('unknown');
    expect(traces).toMatchObject([{ verdict: 'unknown', matched: 1 }]);
    expect(problems.join()).toMatch(/^open: .* open-bob:2 .* not all were tried: .* 3 steps/);
  });

  it('are not checked with an unknown option', async () => {
    const validating = validateTraces(await bindPenSpec(), [], { orderStepsMax: 3 } as never);
    await expect(validating).rejects.toThrow('validateTraces has no option `orderStepsMax`');
  });
});
