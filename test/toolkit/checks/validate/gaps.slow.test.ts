// Whatever an accepted recording leaves unchecked is a gap, and a complete recording has none.

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runValidate } from '../../../../conformance/ui/commands/runValidate.ts';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { integerType } from '../../../../conformance/checks/types/tlaType.ts';
import { TypedDecoder } from '../../../../conformance/checks/validate/decodeByType.ts';
import { RunModel } from '../../../../conformance/checks/validate/runModel.ts';
import {
  type ValidateOptions,
  type ValidateOutcome,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, type Line } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());
const from = recordings.folder;
const cache = new Cache({ folder: recordings.path('cache') });

writeFileSync(
  recordings.path('Held.tla'),
  `---- MODULE Held ----
CONSTANT Spare
VARIABLE holder
Init == holder = "nobody"
Take(c) == holder = "nobody" /\\ holder' = c
Release == holder # "nobody" /\\ holder' = "nobody"
Next == (\\E c \\in {"ann", "bob"} : Take(c)) \\/ Release
NotBob == holder # "bob"
Known == holder \\in {"nobody", "ann", "bob"}
====
`,
);
const cfgText = 'INIT Init NEXT Next INVARIANT Known CONSTANT Spare = 2';
writeFileSync(recordings.path('Held.cfg'), cfgText);
writeFileSync(recordings.path('Bounded.cfg'), `${cfgText} CONSTRAINT NotBob`);

async function validate(
  paths: readonly string[],
  {
    silent = [],
    cfg = 'Held.cfg',
    ...options
  }: ValidateOptions & { silent?: string[]; cfg?: string } = {},
): Promise<ValidateOutcome> {
  const files = await specFiles({ spec: recordings.path('Held.tla'), from });
  const target = { files: { ...files, cfg: recordings.path(cfg) }, silent };
  return validateTraces(target, paths, { from, cache, ...options });
}

const run = (...lines: Line[]): string[] => [recordings.write('run', [header, ...lines])];
const openGaps = ({ gaps }: ValidateOutcome): string[] =>
  gaps.filter(({ accepted }) => accepted === undefined).map(({ id }) => id);

const take = { action: 'Take', args: { c: 'ann' }, changed: { holder: 'ann' } };
const release = { action: 'Release', changed: { holder: 'nobody' } };

it.each<[TlaValue, boolean]>([
  [[1, 2], false],
  [[1, 1], true],
  [[{ a: 1 }, { a: 2 }], false],
  [[{ a: 1 }, { a: 1 }], true],
])('notices whether %j loses an element as a set', (array, expected) => {
  const decoder = new TypedDecoder(new Set(), () => false);
  decoder.decode(array, { kind: 'set', of: integerType });
  expect(decoder.hasMergedElements).toBe(expected);
});

describe.skipIf(!hasJava)('an accepted run', () => {
  it('establishes its trace, properties and actions, also from the cache', async () => {
    for (const cached of [false, true]) {
      const outcome = await validate(run(take, release), { gaps: { strict: true } });
      expect(outcome).toMatchObject({ verdict: 'ok', gaps: [], cached });
      expect(outcome.claims.map(({ name, evidence }) => `${name} ${evidence}`)).toEqual([
        'run 2',
        'corrupted copies 1',
        'Known 2',
        'Take 1',
        'Release 1',
      ]);
    }
  });

  const still = { changed: { holder: 'nobody' } };
  it.each<[string, Line[], string[]?]>([
    ['unchecked-action', [take]],
    ['unrecorded-value', [{ action: 'Take', partial: true }, release]],
    ['unrecorded-value', [take, release, { ...take, args: {} }]],
    ['unrecorded-value', [take, release, take, { action: 'Release' }]],
    ['unrecorded-value', [take, { action: 'Release' }]],
    ['unrecorded-value', [take, { action: 'Release', changed: {}, partial: true }]],
    [
      'coarse-times',
      [
        { ...take, process: 'a', begin: 10, end: 11 },
        { ...release, process: 'a', begin: 40, end: 41 },
        { ...take, process: 'b', begin: 20, end: 60 },
        { ...release, process: 'b', begin: 30, end: 70 },
      ],
    ],
    ['unrecorded-value', [take, {}, take]],
    ['silent-action', [take, release, release], ['Take']],
  ])('has the gap %s, which a strict policy refuses', async (id, lines, silent = []) => {
    const outcome = await validate(run(...lines), { silent });
    expect([outcome.exitCode, openGaps(outcome)]).toEqual([0, [id]]);
    expect((await validate(run(...lines), { silent, gaps: { strict: true } })).exitCode).toBe(4);
  });

  it.each<[string, Line[]]>([
    ['ignored-field', [{ ...take, holder: 'bob' }, release]],
    ['ignored-field', [{ ...take, after: { holder: 'bob' } }, release]],
    [
      'mixed-clocks',
      [
        { ...take, process: 'a', begin: 2e9, end: 2e12 },
        { ...release, process: 'b', begin: 2e9 + 1, end: 2e12 + 1000 },
      ],
    ],
    ['nothing-checked', [still, still]],
    ['stopped-recorder', [take, release, { bisim: 'stopped', reason: 'no room', full: true }]],
    [
      'reordered-process',
      [
        { ...release, begin: 5, end: 15 },
        { ...take, begin: 7, end: 18 },
      ],
    ],
  ])('has the gap %s, which every policy refuses', async (id, lines) => {
    const outcome = await validate(run(...lines));
    expect(openGaps(outcome)).toEqual([id]);
    expect(outcome.exitCode).toBe(4);
  });

  it('has no gap if its overlapping lines also match in their own order', async () => {
    const idle = { action: 'stutter', begin: 1, end: 30 };
    const files = run(idle, { ...take, begin: 2, end: 5 }, { ...release, begin: 6, end: 9 });
    expect(openGaps(await validate(files))).toEqual([]);
  });

  it('has no gap if its times show that its lines are out of order', async () => {
    const files = run({ ...release, begin: 6, end: 9 }, { ...take, begin: 2, end: 5 });
    expect(openGaps(await validate(files))).toEqual([]);
  });

  it.each([
    [undefined, 4],
    [true, 1],
    [false, 0],
  ])(
    'keeps lines of equal duration in order only if that is declared: %s',
    async (sequential, exitCode) => {
      const paths = run({ ...release, begin: 5, end: 15 }, { ...take, begin: 7, end: 17 });
      const outcome = await validate(paths, sequential === undefined ? {} : { sequential });
      expect(outcome.exitCode).toBe(exitCode);
      expect(openGaps(outcome).includes('reordered-process')).toBe(sequential === undefined);
    },
  );

  it.each([
    [50, 0],
    [61, 4],
  ])(
    'is not lost among endless silent steps, nor rejected for a bound on them: %d',
    async (k, exitCode) => {
      const spec = recordings.path('Late.tla');
      writeFileSync(
        spec,
        `---- MODULE Late ----
EXTENDS Naturals
VARIABLES key, n, t
Init == key \\in 1..60 /\\ n = 0 /\\ t = 0
Step == n' = n + 1 /\\ UNCHANGED <<key, t>>
Tick == n = 100 /\\ t' = t + 1 /\\ UNCHANGED <<key, n>>
Open(k) == key = k /\\ n' = 0 /\\ UNCHANGED <<key, t>>
Next == Step \\/ Tick \\/ \\E k \\in 1..61 : Open(k)
====
`,
      );
      writeFileSync(recordings.path('Late.cfg'), 'INIT Init NEXT Next');
      const paths = run(...Array.from({ length: 100 }, () => ({ action: 'Step' })), {
        action: 'Open',
        args: { k },
      });
      const target = { files: await specFiles({ spec, from }), silent: ['Tick'] };
      expect(
        (await validateTraces(target, paths, { from, cache, stepsMax: 15_000 })).exitCode,
      ).toBe(exitCode);
    },
  );

  it.each([2, 5])('names the constant of its header as its bounds if that is %d', async (Spare) => {
    const file = recordings.write('run', [{ ...header, constants: { Spare } }, take, release]);
    const outcome = await validate([file]);
    expect(outcome.claims[0]!.bounds).toBe(`Spare = ${Spare}`);
    expect(openGaps(outcome)).toEqual([]);
  });

  it.each([
    ['ann', []],
    ['bob', [['beyond-graph', 4]]],
  ])('has a gap only if %s takes it beyond a constraint', async (c, expected) => {
    const files = run(take, release, { ...take, args: { c }, changed: { holder: c } });
    const { gaps } = await validate(files, { cfg: 'Bounded.cfg' });
    expect(gaps.map(({ id, location }) => [id, location?.line])).toEqual(expected);
  });

  it.each([
    [1, []],
    [0, ['coarse-times']],
  ])('has a gap only if no event has the clock %d that it heard', async (p0, expected) => {
    const files = [take, { ...release, clock: 2, heardFrom: { p0 } }].map((line, i) =>
      recordings.write(`p${i}`, [{ ...header, process: `p${i}` }, line]),
    );
    expect(openGaps(await validate(files, { merge: true }))).toEqual(expected);
  });

  it.each([
    [['ann', 'eve'], ['beyond-graph']],
    [['ann'], []],
    [['bob', 'eve'], ['beyond-graph']],
  ])('with the set %j in its header has the gaps %j', async (Spare, expected) => {
    writeFileSync(recordings.path('Named.cfg'), cfgText.replace('2', '{"ann"}'));
    const file = recordings.write('run', [{ ...header, constants: { Spare } }, take, release]);
    expect(openGaps(await validate([file], { cfg: 'Named.cfg' }))).toEqual(expected);
  });

  const stay = (c: string, begin: number, end: number): Line[] => [
    { action: 'Take', args: { c }, changed: { holder: c }, process: c, begin, end: begin },
    { ...release, process: c, begin: end, end },
  ];

  it('is checked with a file whose header has the same name, but whose events have another', async () => {
    const files = [stay('ann', 10, 30), stay('bob', 20, 40)].map((lines, i) =>
      recordings.write(`worker${i}`, [{ ...header, run: undefined, process: 'worker' }, ...lines]),
    );
    expect(openGaps(await validate(files))).toEqual(['separate-files']);
    expect((await validate(files, { merge: true })).verdict).toBe('violation');
  });

  it('is checked with another log although the mapping gives both one name', async () => {
    const map = recordings.path('oneName.mjs');
    writeFileSync(
      map,
      `export const header = { process: 'node' };
      export default (text) => ({ ...JSON.parse(text), process: 'node' });`,
    );
    const files = [stay('ann', 10, 30), stay('bob', 20, 40)].map((lines, i) =>
      recordings.write(`node${i}`, lines),
    );
    expect(openGaps(await validate(files, { map }))).toEqual(['separate-files']);
    await expect(validate(files, { map, merge: true })).rejects.toThrow('of process node');
  });

  it('has a gap if a file beside it has the same header, but events of another process', async () => {
    const [given] = [stay('ann', 10, 20), stay('bob', 30, 40)].map((lines, i) =>
      recordings.write(`friday${i}`, [{ ...header, run: 'friday' }, ...lines]),
    );
    expect(openGaps(await validate([given!]))).toEqual(['separate-files']);
  });

  it('neither passes nor is cached if the search for one run gives up', async () => {
    const lines = Array.from({ length: 50 }, () => [take, release]).flat();
    const files = ['left', 'right'].map((process) =>
      recordings.write(process, [{ ...header, run: undefined, process }, ...lines]),
    );
    expect(openGaps(await validate(files, { stepsMax: 100 }))).toEqual(['separate-files']);
    expect((await validate(files)).verdict).toBe('ok');
  });

  it('has a gap once another file of the run lies beside it', async () => {
    const write = (process: string, run: string): string =>
      recordings.write(process, [{ ...header, process, run }, take, release]);
    const given = [write('east', 'monday')];
    write('west', 'tuesday');
    expect(openGaps(await validate(given))).toEqual([]);
    write('west', 'monday');
    expect(openGaps(await validate(given))).toEqual(['separate-files']);
  });

  it('has a gap if a set is only compared with #has', async () => {
    const spec = recordings.path('Grow.tla');
    writeFileSync(
      spec,
      `---- MODULE Grow ----
VARIABLE s
Init == s = {}
Add == s' = s \\cup {1}
Next == Add
====`,
    );
    writeFileSync(recordings.path('Grow.cfg'), 'INIT Init NEXT Next');
    const target = { files: await specFiles({ spec, from }) };
    const add = (s: unknown): Line => ({ action: 'Add', changed: { s } });
    for (const [last, expected] of [
      [{ '#has': [1] }, ['unrecorded-value']],
      [{ '#size': 1 }, []],
    ]) {
      const files = run(add({ '#has': [1] }), add(last));
      expect(openGaps(await validateTraces(target, files, { from, cache }))).toEqual(expected);
    }
  });

  it('passes a strict policy with a field of its own and an inferred variable', async () => {
    const files = run({ action: 'Take', args: { c: 'ann' }, host: 'a' }, { action: 'Release' });
    const { verdict, gaps } = await validate(files, { gaps: { strict: true } });
    expect([verdict, ...gaps.map(({ id }) => id)]).toEqual([
      'ok',
      'suspect-input',
      'unrecorded-value',
    ]);
  });

  it('has a gap if nothing orders its files', async () => {
    const files = [release, take].map((line, i) =>
      recordings.write(`p${i}`, [{ ...header, process: `p${i}` }, line]),
    );
    expect(openGaps(await validate(files, { merge: true }))).toEqual(['coarse-times']);
  });

  it.each<[string, Line[], boolean]>([
    ['unrecorded-value', [], true],
    ['suspect-input', [take, release], false],
  ])('has the gap %s because of its second file', async (id, lines, merge) => {
    const files = [[take, release], lines].map((events, i) =>
      recordings.write(`f${i}`, [{ ...header, process: `p${i}`, run: `r${i}` }, ...events]),
    );
    expect(openGaps(await validate(files, { merge }))).toEqual([id]);
  });

  it('lists the lines that a mapping skips, as an open gap if it may hold an event', async () => {
    const log = recordings.write('held', [{ noise: 1 }, take, release]);
    const map = recordings.path('held.mjs');
    for (const isHeld of [false, true]) {
      const event = `{ ...JSON.parse(t), line: line - ${Number(isHeld)} }`;
      writeFileSync(map, `export default (t, { line }) => line === 1 ? null : ${event};`);
      const { gaps } = await validate([log], { map });
      expect(gaps.map(({ id, accepted }) => [id, accepted === undefined])).toEqual([
        [isHeld ? 'unmapped-lines' : 'skipped-lines', isHeld],
      ]);
    }
  });

  it('lists what was explicitly left out as accepted', async () => {
    const options = { silent: ['Release'], skipProperties: ['Known'], gaps: { strict: true } };
    const { verdict, gaps } = await validate(run(take, take), options);
    expect([verdict, gaps.map(({ id }) => id)]).toEqual([
      'ok',
      ['skipped-property', 'silent-action'],
    ]);
  });

  it.each([
    ['undefined', '', ['unmapped-lines']],
    ['null', '', []],
    ['null', 'export const flush = () => [];', ['ignored-field']],
    ['null', 'export const parse = (text) => text;', []],
  ])('of a log whose mapping skips with %s %s', async (skip, rest, expected) => {
    const log = recordings.write('log', [take, { noise: 1 }, release]);
    const map = recordings.path('map.mjs');
    writeFileSync(
      map,
      `export default (t) => t.includes('noise') ? ${skip} : JSON.parse(t);${rest}`,
    );
    expect(openGaps(await validate([log], { map }))).toEqual(expected);
  });

  it('that is rejected is reported although a later one is interrupted', async () => {
    const controller = new AbortController();
    const starts = Reflect.get(RunModel.prototype, 'starts');
    const spy = vi.spyOn(RunModel.prototype, 'starts');
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(function (this: RunModel, recorded) {
      if (spy.mock.calls.length > 1) controller.abort();
      controller.signal.throwIfAborted();
      return starts.call(this, recorded);
    });
    const files = [...run(take, take), recordings.write('later', [header, take, release])];
    const context = { signal: controller.signal, cwd: from, progress: { write: () => true } };
    const flags = { cache: false, merge: false };
    const { exitCode, cases } = await runValidate('Held.tla', files, flags, context);
    expect([exitCode, cases.map(({ verdict }) => verdict)]).toEqual([130, ['failed', 'skipped']]);
  });

  it.each(['events', 'states'])(
    'whose %s do not fit in the heap is inconclusive',
    { tags: 'full' },
    (format) => {
      const events = Array.from({ length: 60_000 }, (_, i) => (i % 2 === 0 ? take : release));
      const log = recordings.write('large', [header, ...events]);
      const states = [...events, ...events, ...events].map(({ changed }) => changed);
      if (format === 'states') writeFileSync(log, JSON.stringify({ vars: ['holder'], states }));
      const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));
      const args = ['--max-old-space-size=48', cli, 'validate', 'Held.tla', log];
      const { status, stderr } = spawnSync(process.execPath, args, { cwd: from, encoding: 'utf8' });
      expect([status, stderr]).toEqual([4, expect.stringContaining('memory limit reached')]);
    },
  );
});
