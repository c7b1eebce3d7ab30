/**
 * Tests events that have begin and end times. A run is accepted if any order consistent with those
 * times is a behaviour, even for concurrent events of one process. These tests use a spec without a
 * binding.
 */
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { validateTraces } from '../../../../conformance/checks/validate/validateTraces.ts';
import type { ValidateOutcome } from '../../../../conformance/checks/validate/validateTraces.ts';
import { hasJava } from '../../tlcPresent.ts';
import { Recordings, type Line } from './voting.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const spec = `---- MODULE Shop ----
EXTENDS Naturals
VARIABLES left, sold
Init == left = 2 /\\ sold = {}
Buy(c) == left > 0 /\\ left' = left - 1 /\\ sold' = sold \\cup {c}
Fill == left = 0 /\\ left' = 2 /\\ UNCHANGED sold
Next == (\\E c \\in {"ann", "bob", "cy"} : Buy(c)) \\/ Fill
====
`;

async function validateFiles(
  files: readonly string[],
  silent: readonly string[] = [],
  text = spec,
): Promise<ValidateOutcome> {
  writeFileSync(recordings.path('Shop.tla'), text);
  writeFileSync(recordings.path('Shop.cfg'), 'INIT Init\nNEXT Next\n');
  const modelFiles = await specFiles({
    spec: recordings.path('Shop.tla'),
    from: recordings.folder,
  });
  return validateTraces({ files: modelFiles, silent }, files, { from: recordings.folder });
}

type Times = readonly [begin: number, end: number];

const buy = (c: string, left: number, [begin, end]: Times, extraFields: Line = {}): Line => ({
  ...{ action: 'Buy', args: { c }, changed: { left }, begin, end },
  ...extraFields,
});

const writeRecording = (name: string, lines: readonly Line[], process = name): string =>
  recordings.write(name, [{ bisim: 'trace', version: 1, process, run: 'day' }, ...lines]);

describe.skipIf(!hasJava)('events with times', () => {
  it('match in any order that their times allow, even within one process', async () => {
    // The server logs each request when it completes. It applied Ann's request first, but logged it
    // second.
    const { traces, hidden } = await validateFiles([
      writeRecording('server', [buy('bob', 0, [1, 5]), buy('ann', 1, [2, 6])]),
    ]);
    expect(traces).toMatchObject([{ verdict: 'accepted', matched: 2 }]);
    expect(traces[0]!.notes.join()).toContain('an order other than clock order');
    expect(hidden).toEqual(['sold']);
  });

  it('are rejected if the only valid order would swap events that do not overlap', async () => {
    const { traces } = await validateFiles([
      writeRecording('early', [buy('bob', 0, [1, 2])]),
      writeRecording('late', [buy('ann', 1, [2.5, 6])]),
    ]);
    expect(traces).toMatchObject([
      {
        verdict: 'rejected',
        matched: 0,
        rejection: {
          event: { file: 'early', line: 2 },
          differences: [{ variable: 'left', recorded: '0', expected: '1' }],
        },
      },
    ]);
  });

  it('also respect the causal order of recorded messages', async () => {
    const run = async (name: string, extraFields: Line): Promise<unknown> => {
      const ann = writeRecording(
        `${name}-ann`,
        [buy('ann', 1, [1, 9], { clock: 2, ...extraFields })],
        'ann',
      );
      const bob = writeRecording(`${name}-bob`, [buy('bob', 0, [1, 8], { clock: 1 })], 'bob');
      return (await validateFiles([ann, bob])).traces[0]!.verdict;
    };
    expect(await run('untold', {})).toBe('accepted');
    // `heardFrom` says that Ann had received a message that Bob sent at his clock 1.
    expect(await run('told', { heardFrom: { bob: 1 } })).toBe('rejected');
  });

  it('list each possible step only once in a rejection, even if several states match', async () => {
    const { traces } = await validateFiles([
      writeRecording('open', [{ action: 'Buy' }, { action: 'Fill' }]),
    ]);
    // `fits` lists the other steps that would have had the recorded effect.
    const { states, enabled, fits } = traces[0]!.rejection!;
    expect(states).toBe(3);
    expect(fits.map(({ args }) => args['c']).sort()).toEqual(['"ann"', '"bob"', '"cy"']);
    expect(new Set(enabled.map(({ args }) => args['c'])).size).toBe(enabled.length);
  });

  const specForTlc = spec.replace('Naturals', 'Naturals, TLC\nASSUME TLCSet(999, 0)');

  it.each([
    ['engine', 1, 'accepted', spec],
    ['engine', 0, 'rejected', spec],
    ['tlc', 1, 'accepted', specForTlc],
  ] as const)(
    'of equal duration are rejected only if no order matches (%s, %i)',
    async (judgedBy, left, verdict, text) => {
      const lines = [buy('ann', 0, [5, 15]), buy('ann', left, [7, 17])];
      const { traces, gaps } = await validateFiles([writeRecording('skewed', lines)], [], text);
      expect(traces).toMatchObject([
        { verdict, matched: verdict === 'accepted' ? 2 : 0, judgedBy },
      ]);
      expect(gaps.some(({ id }) => id === 'reordered-process')).toBe(verdict === 'accepted');
    },
  );

  it('do not claim that nothing is enabled if the steps cannot be listed', async () => {
    const text = spec.replace('{"ann", "bob", "cy"}', 'STRING');
    const { traces } = await validateFiles([writeRecording('one', [{ action: 'Fill' }])], [], text);
    expect(traces[0]!.rejection).toMatchObject({ enabled: [], unlisted: ['Buy'] });
  });

  it('may omit steps that are declared silent', async () => {
    const files = [
      writeRecording(
        'all',
        ['ann', 'bob', 'cy'].map((c, i) => buy(c, [1, 0, 1][i]!, [i, i])),
      ),
    ];
    expect((await validateFiles(files)).traces).toMatchObject([
      { matched: 2, verdict: 'rejected' },
    ]);
    expect((await validateFiles(files, ['Fill'])).verdict).toBe('ok');
  });
});

describe('a recording whose events cannot be ordered', () => {
  it.each([
    ['times on only some events', [buy('ann', 1, [1, 2]), { action: 'Fill' }], /:3: .*all or none/],
    ['an end time before the begin time', [buy('ann', 1, [2, 1])], /:2: begin is 2 and end 1/],
    [
      'an action name in the wrong field',
      [{ event: 'Fill' }],
      /:2: the event name belongs in `action`/,
    ],
  ])('is refused for %s', async (_title, lines, message) => {
    await expect(validateFiles([writeRecording('bad', lines)])).rejects.toThrow(message);
  });

  it('is refused for times and messages that contradict each other', async () => {
    const files = [
      writeRecording('ann', [buy('ann', 1, [1, 2], { clock: 5, heardFrom: { bob: 4 } })]),
      writeRecording('bob', [buy('bob', 0, [3, 4], { clock: 4 })]),
    ];
    await expect(validateFiles(files)).rejects.toThrow(/in a cycle: ann:2, bob:2/);
  });
});
