/**
 * Events that say when they were under way: any order that their times allow may explain the run, also
 * of one process that does several things at once. Held to a spec without a binding.
 */
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { specFiles } from '../../../conformance/model/specFiles.ts';
import { validateTraces } from '../../../conformance/validate/validateTraces.ts';
import type { ValidateOutcome } from '../../../conformance/validate/validateTraces.ts';
import { hasJava } from '../tlcPresent.ts';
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

async function validated(
  files: readonly string[],
  silent: readonly string[] = [],
): Promise<ValidateOutcome> {
  writeFileSync(recordings.path('Shop.tla'), spec);
  writeFileSync(recordings.path('Shop.cfg'), 'INIT Init\nNEXT Next\n');
  const held = await specFiles({ spec: recordings.path('Shop.tla'), from: recordings.folder });
  return validateTraces({ files: held, silent }, files, { from: recordings.folder });
}

type Times = readonly [begin: number, end: number];

const buy = (c: string, left: number, [begin, end]: Times, more: Line = {}): Line => ({
  ...{ action: 'Buy', args: { c }, changed: { left }, begin, end },
  ...more,
});

const file = (name: string, lines: readonly Line[], process = name): string =>
  recordings.write(name, [{ bisim: 'trace', version: 1, process, run: 'day' }, ...lines]);

describe.skipIf(!hasJava)('events with times', () => {
  it('fit in any order that the times allow, within one process too', async () => {
    // A server that writes each line once it is done, and did ann's first.
    const { traces, hidden } = await validated([
      file('server', [buy('bob', 0, [1, 5]), buy('ann', 1, [2, 6])]),
    ]);
    expect(traces).toMatchObject([{ verdict: 'accepted', matched: 2 }]);
    expect(traces[0]!.notes.join()).toContain('an order other than clock order');
    expect(hidden).toEqual(['sold']);
  });

  it('are rejected where one had ended before the other began', async () => {
    const { traces } = await validated([
      file('early', [buy('bob', 0, [1, 2])]),
      file('late', [buy('ann', 1, [2.5, 6])]),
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

  it('come after the causes that are said as well', async () => {
    const run = async (name: string, more: Line): Promise<unknown> => {
      const ann = file(`${name}-ann`, [buy('ann', 1, [1, 9], { clock: 2, ...more })], 'ann');
      const bob = file(`${name}-bob`, [buy('bob', 0, [1, 8], { clock: 1 })], 'bob');
      return (await validated([ann, bob])).traces[0]!.verdict;
    };
    expect(await run('untold', {})).toBe('accepted');
    expect(await run('told', { heardFrom: { bob: 1 } })).toBe('rejected');
  });

  it('are told once what they may have been, however many states the recording allows', async () => {
    const { traces } = await validated([file('open', [{ action: 'Buy' }, { action: 'Fill' }])]);
    const { states, enabled, fits } = traces[0]!.rejection!;
    expect(states).toBe(3);
    expect(fits.map(({ args }) => args['c']).sort()).toEqual(['"ann"', '"bob"', '"cy"']);
    expect(new Set(enabled.map(({ args }) => args['c'])).size).toBe(enabled.length);
  });

  it('may leave out steps that are named silent', async () => {
    const files = [
      file(
        'all',
        ['ann', 'bob', 'cy'].map((c, i) => buy(c, [1, 0, 1][i]!, [i, i])),
      ),
    ];
    expect((await validated(files)).traces).toMatchObject([{ matched: 2, verdict: 'rejected' }]);
    expect((await validated(files, ['Fill'])).verdict).toBe('ok');
  });
});

describe('lines that no order can be made of', () => {
  it.each([
    ['times of some events', [buy('ann', 1, [1, 2]), { action: 'Fill' }], /:3: .*all or none/],
    ['an end before the begin', [buy('ann', 1, [2, 1])], /:2: begin is 2 and end 1/],
    ['an event under another name', [{ event: 'Fill' }], /:2: the event name belongs in `action`/],
  ])('%s', async (_title, lines, says) => {
    await expect(validated([file('bad', lines)])).rejects.toThrow(says);
  });

  it('times and messages that contradict each other', async () => {
    const files = [
      file('ann', [buy('ann', 1, [1, 2], { clock: 5, heardFrom: { bob: 4 } })]),
      file('bob', [buy('bob', 0, [3, 4], { clock: 4 })]),
    ];
    await expect(validated(files)).rejects.toThrow(/in a cycle: ann:2, bob:2/);
  });
});
