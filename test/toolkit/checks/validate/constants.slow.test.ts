/**
 * Tests features that are needed to validate recordings of real systems against a spec: constants
 * that come from the recording instead of the cfg, and optional events such as clock ticks.
 * `matched` is the number of events that the spec accepted.
 */
import { afterAll, describe, expect, it } from 'vitest';
import { createRecorder, change, modelValue } from '../../../../conformance/recorder.ts';
import type { RecordedValues } from '../../../../conformance/recorder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { Recordings, votingModel } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const [s1, s2, s3] = ['s1', 's2', 's3'].map(modelValue);

/** Records a run with ballot 7, which the cfg's constants do not include. */
function recordRun(name: string, constants?: RecordedValues): string {
  const file = recordings.path(name);
  const recorder = createRecorder({ file, process: 'p', ...(constants && { constants }) });
  recorder.record('Ask', { b: 7 });
  recorder.record('Answer', { s: s1!, b: 7 }, { promised: change().put([s1!], 7) });
  recorder.record('Choose', {}, { chosen: 7 });
  recorder.close();
  return file;
}

describe.skipIf(!hasJava)('validate', () => {
  it('takes the constants of each run from its own recording', { tags: 'full' }, async () => {
    const servers = { Servers: new Set([s1!]), Ballots: new Set([7]) };
    const files = [
      recordRun('own', servers),
      recordRun('more', { ...servers, Servers: new Set([s1!, s2!]) }),
      recordRun('none'),
    ];
    const model = await votingModel({ hidden: ['msgs'] });
    const outcome = await validateTraces(model, files, { explain: false, from: recordings.folder });
    expect(outcome.traces.map(({ verdict, matched }) => [verdict, matched])).toEqual([
      ['accepted', 3],
      ['rejected', 2],
      ['rejected', 0],
    ]);
    // The negative controls, which are corrupted copies of the accepted run, were all rejected.
    expect(outcome.knownBad).toEqual({ rejected: 3, total: 3 });
  });

  it('refuses an undeclared constant, and a constant on which two processes disagree', async () => {
    const model = await votingModel();
    const undeclared = recordRun('strange', { Voters: 3 });
    await expect(validateTraces(model, [undeclared])).rejects.toThrow('Voters is not a constant');
    const files = [1, 2].map((ballot) => {
      const file = recordings.path(`ballot${ballot}`);
      const constants = { Ballots: new Set([ballot]) };
      createRecorder({ file, process: `p${ballot}`, run: 'r', constants }).close();
      return file;
    });
    await expect(validateTraces(model, files)).rejects.toThrow('differ in the constant Ballots');
  });

  it('skips an optional event only if the spec does not allow it', async () => {
    const file = recordings.path('optional');
    const constants = { Servers: new Set([s1!, s2!, s3!]) };
    const recorder = createRecorder({ file, process: 'p', constants });
    recorder.record('Choose', {}, {});
    recorder.record('Ask', { b: 1 });
    recorder.record('Answer', { s: s1!, b: 1 });
    recorder.record('Choose', {}, {});
    recorder.record('Answer', { s: s2!, b: 1 });
    // There is now a quorum, so Choose is enabled and an event that changes nothing is wrong.
    recorder.record('Choose', {}, {});
    recorder.close();
    const model = await votingModel({ hidden: ['msgs'], optional: ['Choose'] });
    const { traces } = await validateTraces(model, [file], { explain: false });
    expect(traces.map(({ verdict, matched }) => [verdict, matched])).toEqual([['rejected', 5]]);
  });
});
