/** Tests of the order in which sets reach a binding in the caller's thread, for each version of strictness. */
import { describe, expect, it } from 'vitest';
import { graphOf } from '../../../../bench/modelGraph.ts';
import type { StrictVersion } from '../../../../conformance/base/verdict/gaps/gapKind.ts';
import { presumptionsOf } from '../../../../conformance/base/verdict/presumptions.ts';
import type { CodeBinding } from '../../../../conformance/checks/replay/driver.ts';
import { replay } from '../../../../conformance/checks/replay/replay.ts';
import { replaySettings } from '../../../../conformance/checks/replay/shards/shard.ts';
import { defineRunningBinding } from '../../../../conformance/project/binding/runningBinding.ts';

/** The table meets "b" first, so that the set {"a", "b"} began with it up to 0.5.0. */
const graphThatPicks = (name: string) =>
  graphOf({
    initial: [{ first: 'b', picked: '' }],
    labels: [{ action: 'Pick', args: [new Set(['a', 'b'])] }],
    next: (state) => (state['picked'] === '' ? [{ first: 'b', picked: name }] : []),
  });

type Sets = Record<'constant' | 'argument', Set<string>>;

interface Picker {
  readonly picked: string;
  readonly constant: Set<string>;
}

async function replayPick(
  name: string,
  strict: StrictVersion | undefined,
  pick: (sets: Sets) => string,
) {
  const binding: object = {
    name: 'picker',
    spec: 'Picker.tla',
    init: ({ Names }: { Names: Set<string> }) => ({ picked: '', constant: Names }),
    view: ({ picked }: Picker) => ({ first: 'b', picked }),
    actions: {
      Pick: (state: Picker, { names }: { names: Set<string> }) =>
        state.picked === ''
          ? { ...state, picked: pick({ constant: state.constant, argument: names }) }
          : undefined,
    },
  };
  const facts = {
    constants: { Names: '{"a", "b"}' },
    parameterNames: { Pick: ['names'] },
    boundedLeaves: false,
  };
  const run = await replay(
    { graph: graphThatPicks(name), facts },
    {
      binding: binding as CodeBinding,
      settings: replaySettings({
        presumptions: presumptionsOf(strict && { strict }),
        consequences: false,
      }),
      signal: new AbortController().signal,
      timeoutMs: 60_000,
      isSupervised: true,
    },
  );
  return {
    verdict: run.verdict,
    isAdvised: run.warnings.some((each) => each.includes('then passed with sorted sets')),
  };
}

describe.each(['constant', 'argument'] as const)(
  'a binding that takes the first element of a set %s',
  (kind) => {
    const pick = (sets: Sets) => [...sets[kind]][0]!;

    it.each([
      { strict: true, name: 'a', verdict: 'ok', isAdvised: false },
      { strict: true, name: 'b', verdict: 'violation', isAdvised: false },
      { strict: true, name: 'a', verdict: 'violation', isAdvised: false },
      { strict: true, name: 'b', verdict: 'ok', isAdvised: false },
      { strict: undefined, name: 'a', verdict: 'violation', isAdvised: true },
      { strict: undefined, name: 'b', verdict: 'ok', isAdvised: false },
      { strict: undefined, name: 'c', verdict: 'violation', isAdvised: false },
    ] as const)(
      'gets $verdict for $name under strict: $strict',
      async ({ strict, name, ...expected }) => {
        expect(await replayPick(name, strict, pick)).toEqual(expected);
      },
    );
  },
);

it('gives sorted sets to no code that passes in the former order without strict', async () => {
  const received = new Set<string>();
  await replayPick('b', undefined, ({ constant, argument }) => {
    received.add([...constant, ...argument].join(''));
    return 'b';
  });
  expect([...received]).toEqual(['baba']);
});

it('does not blame the order for a failure that does not recur', async () => {
  let calls = 0;
  const wrongAtFirst = () => ((calls += 1) === 1 ? 'c' : 'a');
  expect(await replayPick('a', undefined, wrongAtFirst)).toEqual({
    verdict: 'violation',
    isAdvised: false,
  });
});

describe('running code without strict', () => {
  interface Desk {
    picked: string;
    desk: number;
    readonly first: string;
  }

  /** Each of two desks has a path of its own, on which the model picks `picked`. Its table meets "b" first. */
  const graph = (picked: string) =>
    graphOf({
      initial: [{ picked: 'b', desk: 0 }],
      labels: [1, 2].map((desk) => ({ action: 'Pick', args: [desk, new Set(['a', 'b'])] })),
      next: (state, { args }) => (state['desk'] === 0 ? [{ picked, desk: args[0]! }] : []),
    });

  function replayDesks(
    pick: (state: Desk) => string,
    { parallel = 1, leader = '', picked = 'b' } = {},
  ) {
    const binding = defineRunningBinding<Desk>({
      name: 'desks',
      spec: 'Desks.tla',
      start({ Names }) {
        const [first] = Names as Set<string>;
        if (leader !== '' && first !== leader) throw new Error('no such leader');
        return { picked: 'b', desk: 0, first: first! };
      },
      observe: ({ picked, desk }) => ({ picked, desk }),
      actions: {
        Pick(state, { desk }: { desk: number }) {
          if (state.desk !== 0) return false;
          state.desk = desk;
          state.picked = pick(state);
          return undefined;
        },
      },
    });
    const facts = {
      constants: { Names: '{"a", "b"}' },
      parameterNames: { Pick: ['desk', 'names'] },
      boundedLeaves: false,
    };
    return replay(
      { graph: graph(picked), facts },
      {
        binding,
        settings: replaySettings({
          mode: 'tours',
          presumptions: presumptionsOf(),
          consequences: false,
        }),
        signal: new AbortController().signal,
        timeoutMs: 60_000,
        isSupervised: true,
        parallel,
      },
    );
  }

  it('keeps its pass if `start` throws only in sorted order', async () => {
    expect((await replayDesks(() => 'b', { leader: 'b' })).verdict).toBe('ok');
  });

  it('is an error with advice if `start` throws only in the former order', async () => {
    await expect(replayDesks(() => 'b', { leader: 'a' })).rejects.toThrow("gaps.strict to '0.6'");
  });

  it('is an error if `start` throws in both orders', async () => {
    await expect(replayDesks(() => 'b', { leader: 'c' })).rejects.toThrow('no such leader');
  });

  const needsBothOrders = ({ desk, first }: Desk) => ((desk === 1) === (first === 'a') ? 'b' : 'c');

  describe.each(['a', 'b'])('that relies on %s coming first', (picked) => {
    it('fails if the same action takes a wrong step once', async () => {
      let calls = 0;
      const wrongAtFirst = ({ first }: Desk) => ((calls += 1) === 1 ? 'c' : first);
      const { verdict, warnings } = await replayDesks(wrongAtFirst, { picked });
      expect(verdict).toBe('violation');
      expect(warnings).toEqual([expect.stringContaining("set gaps.strict to '0.6'")]);
    });

    it('fails if one statement throws for the order, and once for another reason', async () => {
      let calls = 0;
      const coldAtFirst = ({ first }: Desk) => {
        const attempts = (calls += 1) === 1 ? 0 : 1;
        if (attempts === 0 || first !== picked)
          throw new Error(`failed after ${attempts} attempts`);
        return first;
      };
      expect((await replayDesks(coldAtFirst, { picked })).verdict).toBe('violation');
    });

    it('reports its bug if `start` throws in the other order', async () => {
      const { failures } = await replayDesks(() => 'c', { leader: picked });
      expect(failures[0]).toMatchObject({ kind: 'forbidden', action: 'Pick' });
    });
  });

  it('keeps its pass if it would throw with another message each time that sets are sorted', async () => {
    let id = '';
    const withRequestId = ({ first }: Desk) => {
      if (first !== 'b') throw new Error(`request ${(id += 'x')} failed`);
      return first;
    };
    expect((await replayDesks(withRequestId)).verdict).toBe('ok');
  });

  it.each([3, 4, 5])('fails if one instance in %i has a bug, in whichever runs', async (period) => {
    let calls = 0;
    const roundRobin = () => (calls++ % period === 0 ? 'c' : 'b');
    expect((await replayDesks(roundRobin)).verdict).toBe('violation');
  });

  it('fails if its shards pass in different orders', async () => {
    expect((await replayDesks(needsBothOrders, { parallel: 2 })).verdict).toBe('violation');
  });

  const wrongOnLastPath =
    (expected: string) =>
    ({ desk, first }: Desk) =>
      desk === 2 && first === expected ? 'b' : 'c';

  it.each([
    { expected: 'b', warnings: [expect.stringContaining("set gaps.strict to '0.6'")] },
    { expected: 'a', warnings: [] },
  ])(
    'reports only its bug if it relies on $expected coming first',
    async ({ expected, warnings }) => {
      const run = await replayDesks(wrongOnLastPath(expected));
      expect(run.failures.map(({ args }) => args?.[0])).toEqual([{ name: 'desk', value: '1' }]);
      expect(run.warnings).toEqual(warnings);
    },
  );

  it('is not warned if it fails at the same step in both orders', async () => {
    expect((await replayDesks(() => 'c')).warnings).toEqual([]);
  });
});
