/**
 * Tests the validation of recorded runs against a spec. Correct runs are accepted, and each kind of
 * seeded fault is reported at its event, with a reason. `matched` counts the events that the spec
 * accepted. A hidden variable is one that recordings omit, and a silent action is one that may
 * happen without being recorded.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { boundModel } from '../../../../conformance/project/config/bindingFiles.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import type {
  ValidateOutcome,
  ValidateOptions,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import type { Binding } from '../../../../conformance/project/binding/binding.ts';
import {
  createRecorder,
  modelValue,
  type RecordedChanges,
} from '../../../../conformance/recorder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, Voting, votingModel, type Line } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const correctLines = (): Line[] =>
  readFileSync(recordings.run(`right-${Math.random()}.ndjson`), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Line);

async function validateFiles(
  files: readonly string[],
  bindingOverrides: Partial<Binding<unknown>> = {},
  options: ValidateOptions = {},
): Promise<ValidateOutcome> {
  return validateTraces(await votingModel(bindingOverrides), files, {
    from: recordings.folder,
    explain: false,
    ...options,
  });
}

/** Renumbers the clocks to follow the order of the lines. */
const renumberClocks = (lines: Line[]): Line[] =>
  lines.map((line, i) => (i === 0 ? line : { ...line, clock: i }));

describe.skipIf(!hasJava)('validate', () => {
  it('accepts a correct run, and finds each seeded fault at its event', async () => {
    const wrongValue = correctLines();
    (wrongValue[6]!.changed as Line)['chosen'] = 1;
    const wrongArgument = correctLines();
    (wrongArgument[2]!.args as Line)['s'] = 's2';
    const skipped = renumberClocks(correctLines().filter((_, i) => i !== 3));
    const [headerLine, first, second, ...rest] = correctLines() as [Line, Line, Line];
    const swapped = renumberClocks([headerLine, second, first, ...rest]);
    const omittedChange = correctLines();
    delete (omittedChange[4]!.changed as Line)['msgs'];
    const files = Object.entries({
      wrongValue,
      wrongArgument,
      skipped,
      swapped,
      unsaid: omittedChange,
    }).map(([name, lines]) => recordings.write(name, lines));

    const outcome = await validateFiles([recordings.run('a'), ...files], {}, { explain: true });

    expect(outcome.verdict).toBe('violation');
    const [accepted, ...rejected] = outcome.traces;
    expect(accepted).toMatchObject({ verdict: 'accepted', events: 7, matched: 7 });
    expect(outcome.tlc).toBe('');
    expect(rejected.map(({ name, matched }) => [name, matched])).toEqual([
      ['wrongValue', 5],
      ['wrongArgument', 1],
      ['skipped', 2],
      ['swapped', 0],
      ['unsaid', 3],
    ]);
    // Known-bad cases are corrupted copies of the accepted run, which must be rejected.
    expect(outcome.knownBad).toEqual({ rejected: 3, total: 3 });
    expect(rejected[0]!.rejection).toMatchObject({
      event: { file: 'wrongValue', line: 7, actions: ['Choose'] },
      lastMatched: { file: 'wrongValue', line: 6, actions: ['Answer'] },
      state: { chosen: 'None', promised: '(s1 :> 2 @@ s2 :> 2)' },
      differences: [{ variable: 'chosen', recorded: '1', expected: '2' }],
    });
    // `fits` lists the other steps that would have had the recorded effect.
    expect(rejected[1]!.rejection!.fits).toEqual([{ action: 'Answer', args: { s: 's1', b: '1' } }]);
    const { falseGuard, enabled } = rejected[2]!.rejection!;
    expect(falseGuard).toMatchObject({
      action: 'Answer',
      text: '[type |-> "ask", bal |-> b, from |-> None] \\in msgs',
      file: 'Voting.tla',
      line: 39,
    });
    expect(enabled).toContainEqual({ action: 'Ask', args: { b: '2' } });
    expect(enabled).not.toContainEqual({ action: 'Answer', args: { s: 's1', b: '2' } });
    expect(rejected[4]!.rejection!.differences.map(({ variable }) => variable)).toEqual(['msgs']);
  });

  it('rejects a trace whose values the spec cannot compare, without affecting other traces', async () => {
    const mistyped = correctLines();
    (mistyped[6]!.changed as Line)['chosen'] = 'two';
    const files = [recordings.write('strange', mistyped), recordings.run('b')];
    files.push(recordings.write('strange2', mistyped));
    const outcome = await validateFiles(files, {}, { explain: true });
    expect(outcome.traces.map(({ verdict, matched }) => [verdict, matched])).toEqual([
      ['rejected', 5],
      ['accepted', 7],
      ['rejected', 5],
    ]);
    expect(outcome.traces[0]!.rejection).toMatchObject({
      differences: [{ variable: 'chosen', recorded: '"two"', expected: '2' }],
    });
  });

  it('lets hidden variables take any value that the spec allows', async () => {
    const lines = correctLines();
    for (const line of lines.slice(1)) delete (line['changed'] as Line)['msgs'];
    const withAsksFile = recordings.write('seen', lines);
    // Remove the Ask events. No Answer is enabled without them, unless Ask is silent.
    const withoutAsks = renumberClocks(lines.filter(({ action }) => action !== 'Ask'));
    const silent = recordings.write('silent', withoutAsks);
    const verdicts = async (bindingOverrides: Partial<Binding<unknown>>): Promise<string[]> =>
      (await validateFiles([withAsksFile, silent], bindingOverrides)).traces.map(
        ({ verdict }) => verdict,
      );
    expect(await verdicts({})).toEqual(['rejected', 'rejected']);
    expect(await verdicts({ hidden: ['msgs'] })).toEqual(['accepted', 'rejected']);
    const binding = { hidden: ['msgs'], silent: ['Ask'], silentMax: 1 };
    expect(await verdicts(binding)).toEqual(['accepted', 'accepted']);
  });

  it('allows at most silentMax consecutive silent steps', async () => {
    const [program, file] = [new Voting(), recordings.path('two silent')];
    const recorder = createRecorder({ file, process: 'p' });
    for (const bal of [1, 2]) program.ask(bal);
    recorder.record('Answer', { s: modelValue('s1'), b: 2 }, program.answer(0, 2));
    recorder.close();
    const verdict = async (silentMax: number): Promise<unknown> =>
      (await validateFiles([file], { silent: ['Ask'], silentMax })).traces[0]?.verdict;
    expect(await verdict(1)).toBe('rejected');
    expect(await verdict(2)).toBe('accepted');
  });

  it('accepts an event of several actions, composed in the recording or in the binding', async () => {
    const lines = correctLines();
    const [headerLine, ask, answer, ...rest] = lines as [Line, Line, Line];
    const changed = answer['changed'];
    const askAndAnswerEvent = {
      ...answer,
      action: ['Ask', 'Answer'],
      args: [{ b: 1 }, { s: 's1', b: 1 }],
    };
    const listed = recordings.write(
      'listed',
      renumberClocks([headerLine, askAndAnswerEvent, ...rest]),
    );
    const named = { ...answer, action: 'AskAndAnswer', args: { s: 's1', b: 1 }, changed };
    const byName = recordings.write('byName', renumberClocks([headerLine, named, ...rest]));
    const wrong = recordings.write(
      'wrongPart',
      renumberClocks([
        headerLine,
        ask,
        { ...askAndAnswerEvent, args: [{ b: 2 }, { s: 's1', b: 1 }] },
      ]),
    );
    const composed = { AskAndAnswer: ['Ask', 'Answer'] };

    const outcome = await validateFiles([listed, byName, wrong], { composed });

    expect(outcome.traces.map(({ verdict, matched }) => [verdict, matched])).toEqual([
      ['accepted', 6],
      ['accepted', 6],
      ['rejected', 1],
    ]);
    expect(outcome.traces[2]!.rejection!.event!.actions).toEqual(['Ask', 'Answer']);
  });

  it('compares the changes of a composed event with the state before its first action', async () => {
    const composed = (name: string, changed: (program: Voting) => RecordedChanges): string => {
      const [program, file] = [new Voting(), recordings.path(name)];
      const recorder = createRecorder({ file, process: 'p' });
      recorder.record('Ask', { b: 1 }, program.ask(1));
      for (const [i, s] of ['s1', 's2'].map(modelValue).entries())
        recorder.record('Answer', { s, b: 1 }, program.answer(i, 1));
      recorder.record(['Ask', 'Choose'], { b: 2 }, changed(program));
      recorder.close();
      return file;
    };
    const withAllChanges = composed('whole', (program) => ({
      ...program.ask(2),
      ...program.choose(1),
    }));
    // This event omits the change that its first action makes to `msgs`.
    const withLastChangeOnly = composed('last part', (program) => program.choose(1));
    const { traces } = await validateFiles([withAllChanges, withLastChangeOnly]);
    expect(traces.map(({ verdict, matched }) => [verdict, matched])).toEqual([
      ['accepted', 4],
      ['rejected', 3],
    ]);
  });

  it('allows stuttering, unnamed steps, omitted arguments, partial events and a recorded initial state', async () => {
    const [headerLine, ask, answer, ...rest] = correctLines() as [Line, Line, Line, ...Line[]];
    const stutter = { action: 'stutter', changed: {} };
    const { args: _args, ...withoutArgs } = answer;
    const { action: _action, args: _unusedArgs, ...unnamed } = rest[0]!;
    const { promised } = rest[1]!['changed'] as Line;
    const partial = { ...rest[1], changed: { promised }, partial: true };
    const underspecifiedRun = recordings.write(
      'loose',
      renumberClocks([headerLine, ask, stutter, withoutArgs, unnamed, partial, ...rest.slice(2)]),
    );
    const start = {
      promised: {
        '#map': [
          ['s1', 'None'],
          ['s2', 'None'],
        ],
      },
      chosen: 'None',
    };
    const from = recordings.write('from', [{ ...headerLine, state: start }, ask]);
    const wrongInitialState = recordings.write('elsewhere', [
      { ...headerLine, state: { chosen: 2 } },
      ask,
    ]);
    const askBallotNine = { ...ask, args: { b: 9 } };
    const ballotNine = recordings.write('ballotNine', [headerLine, askBallotNine]);
    const noStutter = recordings.write(
      'noStutter',
      renumberClocks([headerLine, { ...stutter, changed: ask['changed'] }]),
    );

    const outcome = await validateFiles([underspecifiedRun, from, noStutter]);
    // For an invalid initial state, the rejection shows the nearest valid one and the differences.
    const explainedOutcome = await validateFiles(
      [wrongInitialState, ballotNine],
      {},
      { explain: true },
    );

    expect(outcome.traces.map(({ verdict }) => verdict)).toEqual([
      'accepted',
      'accepted',
      'rejected',
    ]);
    expect(explainedOutcome.traces[0]).toMatchObject({ verdict: 'rejected', matched: 0 });
    const { event, state, differences } = explainedOutcome.traces[0]!.rejection!;
    expect(event).toBeUndefined();
    expect(state).toMatchObject({ chosen: 'None', msgs: '{}' });
    expect(differences).toMatchObject([{ variable: 'chosen', recorded: '2', expected: 'None' }]);
    const outOfRangeGuard = { action: 'Ask', text: 'b \\in Ballots', file: 'Voting.tla', line: 55 };
    expect(explainedOutcome.traces[1]!.rejection!.falseGuard).toMatchObject(outOfRangeGuard);
  });

  it('finds the only invalid trace among fifty', { tags: 'full' }, async () => {
    const files = Array.from({ length: 50 }, (_, i) => recordings.run(`many-${i}`));
    const lines = correctLines();
    (lines[6]!.changed as Line)['chosen'] = 1;
    files[31] = recordings.write('bad-one', lines);
    const outcome = await validateFiles(files);
    const rejected = outcome.traces.filter(({ verdict }) => verdict !== 'accepted');
    expect(rejected.map(({ name }) => name)).toEqual(['bad-one']);
    expect(outcome.matchedSteps).toHaveLength(49 * 7 + 5);
  });

  it("caches verdicts by the content of the traces, the spec and the binding's rules", async () => {
    const cache = new Cache({ folder: recordings.path('cache') });
    const lines = correctLines();
    const file = recordings.write('kept', lines);
    expect(await validateFiles([file], {}, { cache })).toMatchObject({
      verdict: 'ok',
      cached: false,
    });
    expect(await validateFiles([file], {}, { cache })).toMatchObject({
      verdict: 'ok',
      cached: true,
    });
    const hidden = await validateFiles([file], { hidden: ['msgs'] }, { cache });
    expect(hidden).toMatchObject({ verdict: 'ok', cached: false });
    (lines[6]!.changed as Line)['chosen'] = 1;
    recordings.write('kept', lines);
    expect(await validateFiles([file], {}, { cache })).toMatchObject({
      verdict: 'violation',
      cached: false,
    });
  });

  it('does not cache the verdict for a spec that uses randomness', { tags: 'full' }, async () => {
    const spec = recordings.path('Dice.tla');
    const text =
      "EXTENDS TLC\nVARIABLE x\nInit == x = 0\nRoll == x' = RandomElement({1})\nNext == Roll";
    writeFileSync(spec, `---- MODULE Dice ----\n${text}\n====\n`);
    const model = recordings.path('Dice.cfg');
    writeFileSync(model, 'INIT Init\nNEXT Next\n');
    const actions = { Roll: () => undefined };
    const binding = { name: 'dice', spec, model, init: () => ({}), view: () => ({}), actions };
    const diceModel = await boundModel(binding, { path: spec, from: recordings.folder });
    const file = recordings.path('rolled');
    const recorder = createRecorder({ file, process: 'p' });
    recorder.record('Roll', {}, { x: 1 });
    recorder.close();
    const cache = new Cache({ folder: recordings.path('dice-cache') });
    for (const _time of [1, 2]) {
      const outcome = await validateTraces(diceModel, [file], { cache });
      expect(outcome).toMatchObject({ verdict: 'ok', cached: false });
    }
  });

  it('fails if nothing was checked', async () => {
    const none = recordings.write('none', [header]);
    const outcome = await validateFiles([none]);
    expect(outcome).toMatchObject({ exitCode: 4, gaps: [{ id: 'nothing-checked' }] });
    await expect(validateFiles([])).rejects.toThrow('no trace is named');
  });
});
