/**
 * Tests the causes that are inferred from recordings. A recording is the list of events of one
 * process, and the causes of an event are the events of other processes that must precede it.
 *
 * An expected result nests four lists: recordings, the events of a recording, the requirements of
 * an event (all must hold), and the alternative causes of a requirement (one must hold).
 *
 * In a recorded line, `heard` lists the logical clock values received from unknown senders since
 * the previous event, and `heardFrom` has the latest value received from each named sender.
 */
import { afterAll, describe, expect, it } from 'vitest';
import { createRecorder, type Recorder } from '../../../../conformance/recorder.ts';
import { causesOf, type Cause } from '../../../../conformance/project/recording/causes.ts';
import { readRecording } from '../../../../conformance/project/recording/readRecording.ts';
import { Recordings } from '../../checks/validate/voting.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const processNames = ['ann', 'bob', 'cy'] as const;
type Line = Readonly<Record<string, unknown>>;

async function causesIn(files: readonly string[]): Promise<Cause[][][]> {
  const parsed = files.map((file) => readRecording(file, { name: file, modelValues: new Set() }));
  return causesOf(await Promise.all(parsed));
}

/** Runs a scenario with the recorders of ann, bob and cy, and returns the inferred causes. */
function causesOfRun(
  runId: string,
  runScenario: (one: Recorder, two: Recorder, three: Recorder) => void,
): Promise<Cause[][][]> {
  const files = processNames.map((name) => recordings.path(`${runId}-${name}`));
  const recorderOf = (i: number): Recorder =>
    createRecorder({ file: files[i]!, process: processNames[i]!, run: runId });
  const recorders = [recorderOf(0), recorderOf(1), recorderOf(2)] as const;
  runScenario(...recorders);
  for (const recorder of recorders) recorder.close();
  return causesIn(files);
}

/** Writes one recording for each list of lines, and returns the inferred causes. */
const causesOfLines = (
  runId: string,
  linesByProcess: readonly (readonly Line[])[],
  headerFields: Line = { clock: 0 },
): Promise<Cause[][][]> =>
  causesIn(
    linesByProcess.map((lines, i) => {
      const header = {
        bisim: 'trace',
        version: 1,
        process: processNames[i],
        run: runId,
        ...headerFields,
      };
      return recordings.write(`${runId}-${i}`, [header, ...lines]);
    }),
  );

/** The first `count` events of the recording at index `recording`. */
const cause = (recording: number, count: number) => ({ recording, count });

describe('the causes of an event', () => {
  it('are the earlier events of a message’s named sender, listed once per event', async () => {
    const [ann, bob, cy] = await causesOfRun('named', (one, two, three) => {
      for (let i = 0; i < 3; i++) two.record('Work');
      one.record('Ask');
      two.receive(one.send(), 'ann');
      two.receive(one.send(), 'ann');
      two.record('Answer');
      two.receive(one.send(), 'ann');
      two.record('Work');
      three.record('Work');
    });
    expect([ann, cy]).toEqual([[[]], [[]]]);
    expect(bob).toEqual([[], [], [], [[cause(0, 1)]], []]);
  });

  it('are a choice of alternatives if a message does not name its sender', async () => {
    const [, , cy] = await causesOfRun('unnamed', (one, two, three) => {
      one.record('Ask');
      two.record('Ask');
      three.receive(one.send());
      three.record('Answer');
    });
    expect(cy).toEqual([[[cause(0, 1), cause(1, 1)]]]);
  });

  it('exclude events that the sender recorded after it restarted', async () => {
    const files = processNames.map((name) => recordings.path(`again-${name}`));
    const recorderOf = (i: number): Recorder =>
      createRecorder({ file: files[i]!, process: processNames[i]!, run: 'again' });
    const [ann, bob, cy] = [0, 1, 2].map(recorderOf) as [Recorder, Recorder, Recorder];
    ann.record('Work');
    for (let i = 0; i < 5; i++) bob.record('Work');
    // The clock that ann sends is later than all the events that she recorded.
    ann.receive(bob.send(), 'bob');
    cy.receive(ann.send(), 'ann');
    cy.record('Answer');
    ann.close();
    const restarted = recorderOf(0);
    restarted.record('Begin');
    for (const recorder of [restarted, bob, cy]) recorder.close();
    const [, , causes] = await causesIn(files);
    expect(causes).toEqual([[[cause(0, 1)], [cause(1, 5)]]]);
  });

  it('include the events of another recorder that shares the clock', async () => {
    const clock = { time: 0 };
    const files = ['one', 'two'].map((name) => recordings.path(`shared-${name}`));
    const one = createRecorder({ file: files[0]!, process: 'one', clock });
    one.record('A');
    const two = createRecorder({ file: files[1]!, process: 'two', clock });
    two.record('B');
    two.record('C');
    one.record('D');
    for (const recorder of [one, two]) recorder.close();
    expect(await causesIn(files)).toEqual([
      [[], [[cause(1, 2)]]],
      [[[cause(0, 1)]], []],
    ]);
  });

  it('are inferred from clock jumps if the recorder did not log received messages', async () => {
    const lines = [[{ clock: 1 }, { clock: 2 }], [{ clock: 3 }, { clock: 4 }], [{ clock: 5 }]];
    expect(await causesOfLines('jump', lines)).toEqual([
      [[], []],
      [[[cause(0, 2)]], []],
      [[[cause(1, 2)]]],
    ]);
  });

  it('are not inferred from the counters of other programs, which may be read after the step', async () => {
    const lines = [
      [{ clock: 1 }, { clock: 2 }, { clock: 5 }],
      [{ clock: 3 }, { clock: 4 }],
    ];
    expect(await causesOfLines('counter', lines, {})).toEqual([
      [[], [], []],
      [[], []],
    ]);
  });

  it('are not inferred from wall-clock times, which jump without any message', async () => {
    const lines = [
      [{ clock: 1000 }, { clock: 1010 }],
      [{ clock: 1001 }, { clock: 1011 }],
    ];
    expect(await causesOfLines('times', lines)).toEqual([
      [[], []],
      [[], []],
    ]);
  });

  it('are inferred from a clock that was received as a string', async () => {
    const [, bob] = await causesOfRun('text', (one, two) => {
      one.record('Ask');
      two.receive(String(one.send()), 'ann');
      two.record('Answer');
    });
    expect(bob).toEqual([[[cause(0, 1)]]]);
  });

  it('are unaffected by another recording that has timestamps', async () => {
    const lines = [[{ clock: 1 }], [{ clock: 2, heard: [1] }], [{ clock: 9, begin: 1, end: 2 }]];
    expect((await causesOfLines('mixed', lines))[1]).toEqual([[[cause(0, 1)]]]);
  });

  it('are the events of the sender in a file with several processes', async () => {
    const multiProcessLines = [{ clock: 1 }, { clock: 2, process: 'dan' }, { clock: 3 }];
    const lines = [multiProcessLines, [{ clock: 5, heardFrom: { dan: 4 } }]];
    expect((await causesOfLines('several', lines))[1]).toEqual([[[cause(0, 2)]]]);
  });

  it('must precede the event, or the recording is rejected', async () => {
    const futureClockLines = [{ clock: 1, heard: [1] }];
    await expect(causesOfLines('later', [futureClockLines])).rejects.toThrow(
      'expected a list of clocks before 1',
    );
    const futureNamedClockLines = [{ clock: 1, heardFrom: { bob: 7 } }];
    await expect(causesOfLines('named later', [futureNamedClockLines])).rejects.toThrow(
      'expected clocks before 1',
    );
  });
});
