/**
 * Tests that recorded data that validation does not check causes an error or a note, and is never
 * silently ignored.
 */
import { execFileSync } from 'node:child_process';
import { truncateSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { createRecorder } from '../../../../conformance/recorder.ts';
import { readTraces } from '../../../../conformance/checks/validate/readTraces.ts';
import type { ValidateOutcome } from '../../../../conformance/checks/validate/validateTraces.ts';
import type { MergedTrace } from '../../../../conformance/project/recording/mergeRecordings.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, type Line } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());
const recordingsFolder = recordings.folder;

const spec = `---- MODULE Held ----
VARIABLE holder
Init == holder = "nobody"
Take(c) == holder = "nobody" /\\ holder' = c
Reset == holder' = "nobody"
Next == (\\E c \\in {"ann", "bob"} : Take(c)) \\/ Reset
====
`;

async function validateFile(file: string): Promise<ValidateOutcome> {
  writeFileSync(recordings.path('Held.tla'), spec);
  writeFileSync(recordings.path('Held.cfg'), 'INIT Init\nNEXT Next\n');
  const files = await specFiles({ spec: recordings.path('Held.tla'), from: recordingsFolder });
  return validateTraces({ files }, [file], { from: recordingsFolder });
}

async function readMergedTrace(...files: string[]): Promise<MergedTrace> {
  return (await readTraces(files, { from: recordingsFolder, modelValues: new Set(), merge: true }))
    .traces[0]!;
}

const writeRecording = (...lines: Line[]): string => recordings.write('run', [header, ...lines]);
const takeEvent = { action: 'Take', args: { c: 'ann' } };

describe('a recording', () => {
  it.each([
    ['changes', 'changed'],
    ['chagned', 'changed'],
    ['arguments', 'args'],
    ['heard_from', 'heardFrom'],
  ])('is refused if it has the field %s instead of %s', async (name, intended) => {
    await expect(
      readMergedTrace(writeRecording({ action: 'Take', [name]: { c: 1 } })),
    ).rejects.toThrow(`run:2: unknown field \`${name}\`: did you mean \`${intended}\``);
  });

  it('may have custom fields, which are listed in a note', async () => {
    const withCustomFields = { ...takeEvent, state: 'leader', tags: { a: 1 }, params: { c: 1 } };
    expect(await readMergedTrace(writeRecording(withCustomFields, withCustomFields))).toMatchObject(
      {
        events: { length: 2 },
        notes: [
          'run: fields that seem unrelated to the spec were not read: `state`, `tags`, `params`',
        ],
      },
    );
    const { notes } = await readMergedTrace(
      writeRecording({ ...takeEvent, State: { role: 'leader' } }),
    );
    expect(notes).toEqual(['run: `State` is ignored; did you mean `changed`?']);
  });

  it.skipIf(!hasJava).each<[Line, string]>([
    [{ c: 'eve' }, 'unknown'],
    [{ C: 'eve', args: {} }, 'unknown'],
    [{ data: { c: 'eve' } }, 'unknown'],
    [{ data: { calls: [{ c: 'eve' }] } }, 'unknown'],
    [{ ...takeEvent, data: { after: { holder: 'eve' } } }, 'unknown'],
    [{ ...takeEvent, new_holder: 'eve' }, 'unknown'],
    [{ ...takeEvent, chnged: { owner: 'eve' } }, 'unknown'],
    [{ ...takeEvent, start_sec: 1, end_sec: 2 }, 'unknown'],
    [{ ...takeEvent, callEndDate: '2024-01-01T10:00:00Z' }, 'unknown'],
    [{ ...takeEvent, beginday: 'Monday', endday: 'Friday' }, 'unknown'],
    [{ ...takeEvent, endpoint: '10.0.0.1:80', sender: 3 }, 'ok'],
    [{ ...takeEvent, endpoint: 'node-1:80' }, 'ok'],
    [{ ...takeEvent, c: 'ann', data: { c: 'ann' } }, 'ok'],
    [{ ...takeEvent, env: 'test', process_id: 7, action_id: 1, end_user: 'x' }, 'ok'],
    [{ ...takeEvent, lock: 'door', progress: 1, actions: 2 }, 'ok'],
  ])('with the fields %j is %s', async (fields, verdict) => {
    const complete = { ...fields, ...takeEvent };
    const file = writeRecording(complete, { action: 'Reset' }, { action: 'Take', ...fields });
    expect((await validateFile(file)).verdict).toBe(verdict);
  });

  it('keeps a complete last line that lacks a newline', async () => {
    const file = writeRecording(takeEvent, takeEvent);
    truncateSync(file, statSync(file).size - 1);
    expect(await readMergedTrace(file)).toMatchObject({ events: { length: 2 }, notes: [] });
  });

  it('keeps its first constants across restarts, and notes what it does not check', async () => {
    const lines = [{ ...header, constants: { N: 1 } }, takeEvent];
    const restarted = await readMergedTrace(
      writeRecording(...lines, { ...header, state: { holder: 'bob' } }),
    );
    expect([...restarted.constants]).toEqual([['N', 1]]);
    expect(restarted.notes[1]).toMatch(/^run:4: .*the state in this header is not checked/);
    const other = await readMergedTrace(
      writeRecording(...lines, { ...header, constants: { N: 2 } }),
    );
    expect([...other.constants]).toEqual([['N', 1]]);
    expect(other.notes.join()).toContain('run:4: the constant N differs');
  });

  it('notes senders that have no recording, and arguments without an action', async () => {
    const other = recordings.write('other', [{ ...header, process: 'q' }, takeEvent]);
    const { notes } = await readMergedTrace(
      other,
      writeRecording({ args: { c: 1 }, clock: 2, heardFrom: { Q: 1, q: 1 } }),
    );
    expect(notes).toEqual([
      expect.stringContaining('run:2: arguments without an action'),
      expect.stringContaining('run:2: process Q has no recording'),
    ]);
  });

  it('includes the lines that were still buffered when its program exited', async () => {
    const entry = new URL('../../../../dist/conformance/recorder.js', import.meta.url).href;
    const options = { file: recordings.path('gathered'), process: 'p', batchBytes: 1000 };
    const program = `import { createRecorder } from '${entry}';
      createRecorder(${JSON.stringify(options)}).record('Reset');`;
    execFileSync(process.execPath, ['--input-type=module', '-e', program]);
    expect((await readMergedTrace(options.file)).events).toHaveLength(1);
  });
});

describe.skipIf(!hasJava)('a run whose events all match', () => {
  it.each([
    ['an invalid value', { holder: NaN }, 'unknown'],
    ['the configured size limit', { holder: 'x'.repeat(500) }, 'ok'],
  ])(
    'is inconclusive if its recorder stopped, unless it was full and that is accepted: %s',
    async (name, changed, verdict) => {
      const file = recordings.path(name);
      const recorder = createRecorder({ file, process: 'p', maxBytes: 500 });
      recorder.record('Take', { c: 'ann' }, { holder: 'ann' });
      recorder.record('Reset', {}, changed);
      expect(recorder.error).toBeDefined();
      const outcome = await validateFile(file);
      expect(outcome).toMatchObject({ verdict: 'unknown', traces: [{ matched: 1 }] });
      expect(conclude(outcome, { accept: { 'stopped-recorder': 'a test' } }).verdict).toBe(verdict);
    },
  );

  it('is inconclusive if no event constrains anything', async () => {
    expect(await validateFile(writeRecording({}, { args: { c: 'nobody' } }))).toMatchObject({
      verdict: 'unknown',
      problems: [expect.stringContaining('nothing was checked')],
    });
  });

  it('is refused if an action of a composed event gets a conflicting argument that it does not declare', async () => {
    const composedEventFile = (c: string): string =>
      writeRecording({ action: ['Take', 'Reset'], args: [{ c: 'ann' }, { c }] });
    await expect(validateFile(composedEventFile('bob'))).rejects.toThrow(
      'run:2: Reset has no parameter c',
    );
    expect((await validateFile(composedEventFile('ann'))).verdict).toBe('ok');
  });
});
