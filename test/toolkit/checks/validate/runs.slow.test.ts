/**
 * Tests the validation of whole runs: recordings of several processes that are merged in causal
 * order, state traces from other tools, and the exit codes and report of `bisim validate`.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { change, createRecorder, modelValue } from '../../../../conformance/recorder.ts';
import { validateReportSchema } from '../../../../conformance/results/schemas/validateReport.ts';
import { runValidate } from '../../../../conformance/ui/commands/runValidate.ts';
import type { ValidateFlags } from '../../../../conformance/ui/commands/validate.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, votingModel } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const none = modelValue('None');
const message = (type: string, bal: number, from = none) => ({ type, bal, from });

/**
 * Records a client and a server, each in its own file. Their messages carry the sender's logical
 * clock, unless `omitsClock` is set.
 */
function recordClientAndServer(run: string, options: { omitsClock?: boolean } = {}): string[] {
  const files = ['client', 'server'].map((name) => recordings.path(`${run}-${name}`));
  const client = createRecorder({ file: files[0]!, process: 'client', run });
  const server = createRecorder({ file: files[1]!, process: 'server', run });
  const s1 = modelValue('s1');
  for (const bal of [1, 2]) {
    client.record('Ask', { b: bal }, { msgs: change().add([message('ask', bal)]) });
    // The clock orders the answer after the request. Without it, the two events are concurrent.
    if (!options.omitsClock) server.receive(client.send());
    server.record(
      'Answer',
      { s: s1, b: bal },
      { promised: change().put([s1], bal), msgs: change().add([message('answer', bal, s1)]) },
    );
    if (!options.omitsClock) client.receive(server.send());
  }
  for (const recorder of [client, server]) recorder.close();
  return files;
}

const flags: ValidateFlags = { merge: false, cache: false };
const bindingPath = fileURLToPath(new URL('./votingBinding.ts', import.meta.url));

async function runValidateCommand(
  files: readonly string[],
  flagOverrides: Partial<ValidateFlags> = {},
) {
  const progressLines: string[] = [];
  const progress = { write: (text: string) => progressLines.push(text) };
  const { signal } = new AbortController();
  const context = { signal, cwd: recordings.folder, progress };
  const outcome = await runValidate(bindingPath, files, { ...flags, ...flagOverrides }, context);
  return {
    ...outcome,
    report: validateReportSchema.parse(outcome.report),
  };
}

describe.skipIf(!hasJava)('validation of whole runs', () => {
  it('merges the recordings of a run by their clocks, regardless of the order of the files', async () => {
    // In the run 'told' the messages carry clocks. In 'untold' they do not.
    const files = recordClientAndServer('told');
    const withoutClocks = recordClientAndServer('untold', { omitsClock: true });
    const model = await votingModel();
    const options = { from: recordings.folder, explain: false };
    const outcome = await validateTraces(
      model,
      [...files].reverse().concat(withoutClocks),
      options,
    );
    expect(outcome.traces).toMatchObject([
      { name: 'told', verdict: 'accepted', events: 4 },
      { name: 'untold', verdict: 'accepted', events: 4 },
    ]);
    const server = await validateTraces(model, [files[1]!], options);
    expect(server.traces).toMatchObject([{ name: 'told-server', verdict: 'rejected', matched: 0 }]);
  });

  it('checks partial updates against the whole variable', async () => {
    const ask = { clock: 1, action: 'Ask', args: { b: 1 } };
    const add = (bal: number) => ({ add: { '#set': [{ type: 'ask', bal, from: 'None' }] } });
    const cases: Record<string, [object, string]> = {
      right: [{ msgs: { '#change': [add(1)] } }, 'accepted'],
      more: [{ msgs: { '#change': [add(1), add(2)] } }, 'rejected'],
      elsewhere: [
        { msgs: { '#change': [add(1)] }, promised: { '#change': [{ at: ['s1'], put: 1 }] } },
        'rejected',
      ],
      nobody: [
        { msgs: { '#change': [add(1)] }, promised: { '#change': [{ at: ['s3'], put: 'None' }] } },
        'rejected',
      ],
    };
    const files = Object.entries(cases).map(([name, [changed]]) =>
      recordings.write(`part-${name}`, [header, { ...ask, changed }]),
    );
    const outcome = await validateTraces(await votingModel(), files, { explain: false });
    expect(outcome.traces.map(({ verdict }) => verdict)).toEqual(
      Object.values(cases).map(([, verdict]) => verdict),
    );
  });

  it('accepts state traces in the Informal Trace Format (ITF), with or without action names', async () => {
    const ask = { type: 'ask', bal: { '#bigint': '1' }, from: 'None' };
    const promised = {
      '#map': [
        ['s1', 'None'],
        ['s2', 'None'],
      ],
    };
    const state = (msgs: unknown[], chosen: unknown, meta = {}) => ({
      '#meta': meta,
      promised,
      msgs: { '#set': msgs },
      chosen,
    });
    const itf = (states: unknown[]) => ({ vars: ['promised', 'msgs', 'chosen'], states });
    const write = (name: string, states: unknown[]): string => {
      const file = recordings.path(name);
      writeFileSync(file, JSON.stringify(itf(states)));
      return file;
    };
    const afterAsk = state([ask], 'None', { action: 'Ask', args: { b: 1 } });
    const files = [
      write('named.itf.json', [state([], 'None'), afterAsk, afterAsk]),
      write('plain.itf.json', [state([], 'None'), state([ask], 'None'), state([ask], 'None')]),
      write('wrong.itf.json', [state([], 'None'), state([ask], 1)]),
    ];
    const outcome = await validateTraces(await votingModel(), files, { explain: false });
    expect(outcome.traces.map(({ verdict }) => verdict)).toEqual([
      'accepted',
      'accepted',
      'rejected',
    ]);
  });

  it('locates a rejection, and the false guard inside a quantifier', async () => {
    const earlyChoiceFile = recordings.write('early', [
      header,
      { clock: 1, action: 'Ask', args: { b: 1 } },
      { clock: 2, action: 'Choose', changed: { chosen: 1 } },
    ]);
    const { report, exitCode, cases, page } = await runValidateCommand([
      recordings.run('fine'),
      earlyChoiceFile,
    ]);
    expect(exitCode).toBe(1);
    expect(report).toMatchObject({ verdict: 'violation', matched: 8, events: 9 });
    const { falseGuard, lastMatched } = report.traces[1]!.rejection!;
    expect(lastMatched).toMatchObject({ file: 'early', line: 2 });
    expect(falseGuard).toMatchObject({ action: 'Choose', file: 'Voting.tla', line: 49 });
    expect(falseGuard!.text).toMatch(/^2 \* Cardinality\(.*\) > Cardinality\(Servers\)$/);
    expect(cases[1]).toMatchObject({ verdict: 'failed' });
    expect(cases[1]!.problems![0]!.places[0]).toEqual({ file: 'early', line: 3 });
    expect(page!.counterexamples).toHaveLength(1);
  });

  it('is inconclusive if TLC runs out of memory', async () => {
    const file = recordings.run('whole');
    const lowMemoryRun = await runValidateCommand([file], { memory: 2 });
    expect(lowMemoryRun).toMatchObject({ exitCode: 4, report: { verdict: 'unknown' } });
    expect(lowMemoryRun.report.problems.join()).toContain('TLC ran out of its 2 MB');
  });
});
