/**
 * Recordings are untrusted, so their strings, names and numbers must always be treated as data.
 * These tests check recordings with hostile strings against a spec that accepts any string as a key
 * or value.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import {
  boundModel,
  type BoundModel,
} from '../../../../conformance/project/config/bindingFiles.ts';
import { createRecorder } from '../../../../conformance/recorder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, votingModel } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const anyModule = `---- MODULE Any ----
EXTENDS Naturals
VARIABLE x
Init == x = 0
Field(k, v) == x' = [i \\in {k} |-> v]
Next == \\E k \\in STRING, v \\in STRING : Field(k, v)
Spec == Init /\\ [][Next]_x
====
`;

const hostileStrings = [
  'q"uote',
  'back\\slash',
  '\\"',
  '\\n',
  '\\',
  '',
  ' ',
  '_',
  '1a',
  'IF',
  'LET',
  'WF_x',
  '" /\\ FALSE /\\ "',
  '">> ==== \\* ',
  '(* c',
  '*)',
  '\\* c',
  '====',
  '---- MODULE X ----',
  '@!@!@STARTMSG 2262:0 @!@!@',
  '<<"@bisim", 1, 2>>',
  '@bisim:\\u0041',
  '"@bisim state"',
  'é',
  'ÿ',
  '日本',
  '😀',
  '\u2028',
  '\u0085',
  '\u007f',
  '\u00a0',
  '__proto__',
  'constructor',
  ...Array.from({ length: 32 }, (_, code) => `c${String.fromCharCode(code)}`),
];

async function bindAnySpec(): Promise<BoundModel> {
  const path = recordings.path('binding.ts');
  writeFileSync(recordings.path('Any.tla'), anyModule);
  writeFileSync(recordings.path('Any.cfg'), 'SPECIFICATION Spec\n');
  writeFileSync(path, '');
  const stubs = { init: () => 0, view: () => ({}), actions: { Field: () => undefined } };
  const spec = { spec: recordings.path('Any.tla'), model: recordings.path('Any.cfg') };
  return boundModel({ name: 'any', ...spec, ...stubs }, { path, from: recordings.folder });
}

describe.skipIf(!hasJava)('untrusted recordings', () => {
  it('preserve any characters in their strings and field names', async () => {
    const files = hostileStrings.map((text, i) => {
      const file = recordings.path(`hostile-${i}`);
      const recorder = createRecorder({ file, process: 'p' });
      recorder.record('Field', { k: text, v: text }, { x: new Map([[text, text]]) });
      recorder.record('Field', { k: 'x', v: text }, { x: { x: text } });
      recorder.record('Field', { k: 'x', v: text }, { x: { x: `${text}!` } });
      recorder.close();
      return file;
    });
    const outcome = await validateTraces(await bindAnySpec(), files, { explain: false });
    const mismatched = outcome.traces.filter(({ matched }) => matched !== 2);
    // In each recording, the first two events are valid and the third is not.
    expect(mismatched).toEqual([]);
    expect(outcome.traces).toHaveLength(hostileStrings.length);
  });

  it('have their strings shown correctly in the reason for a rejection', async () => {
    const file = recordings.path('shown');
    const recorder = createRecorder({ file, process: 'p' });
    recorder.record('Field', { k: '日', v: '"\\😀' }, { x: { 日: 'no' } });
    recorder.close();
    const { traces } = await validateTraces(await bindAnySpec(), [file]);
    expect(traces[0]!.rejection!.differences[0]).toMatchObject({
      recorded: '("日" :> "no")',
      expected: '("日" :> "\\"\\\\😀")',
    });
  });

  it('are refused if they use a name that the spec does not declare', async () => {
    const cases = {
      'A /\\ FALSE': { action: 'Ask(1) /\\ TRUE', args: {} },
      'no parameter': { action: 'Ask', args: { 'b |-> 1': 1 } },
      'no variable': { action: 'Ask', args: { b: 1 }, changed: { "chosen' = 1": 2 } },
      'is no action': { action: '__proto__' },
      '"action"': { action: 7 },
    };
    const model = await votingModel();
    for (const [name, event] of Object.entries(cases)) {
      const file = recordings.write(`names-${name.replace(/\W/g, '')}`, [
        header,
        { clock: 1, ...event },
      ]);
      await expect(validateTraces(model, [file]), name).rejects.toMatchObject({
        name: 'UsageError',
        message: expect.stringMatching(/names-\w+:2: /) as string,
      });
    }
  });

  it('are refused if the file is missing or is not a recording', async () => {
    const model = await votingModel();
    mkdirSync(recordings.path('folder'));
    symlinkSync(recordings.path('nowhere'), recordings.path('dangling'));
    writeFileSync(recordings.path('empty'), '');
    writeFileSync(recordings.path('noise'), Buffer.alloc(1 << 20, 0xfe));
    writeFileSync(recordings.path('noise.itf.json'), '[[[[');
    const names = ['missing', 'folder', 'dangling', 'empty', 'noise', 'noise.itf.json'];
    for (const name of names) {
      const run = validateTraces(model, [recordings.path(name)]);
      await expect(run, name).rejects.toMatchObject({ next: expect.any(String) as string });
    }
  });
});
