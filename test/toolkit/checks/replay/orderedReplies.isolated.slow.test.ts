/** Tests that the replies on one connection, as to a Redis client, are never reordered. */
import { expect, it } from 'vitest';
import { graphOf } from '../../../../bench/modelGraph.ts';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import type { InterleaveOptions } from '../../../../conformance/base/runtime/runtime.ts';
import { SubjectRuntime } from '../../../../conformance/base/runtime/subjectRuntime.ts';
import { EdgeCoverage } from '../../../../conformance/tla/graph/coverage.ts';
import { searchSchedules } from '../../../../conformance/checks/code/races/searchSchedules.ts';
import { resolveSettings } from '../../../../conformance/checks/code/settings/settings.ts';
import type { RunningBinding } from '../../../../conformance/project/binding/runningBinding.ts';
import { totalsOf, unlimited } from './stages.ts';

class Redis {
  value = 0;
  sendCommand(): void {}
  get = () => Promise.resolve(this.value);
  set = (value: number) => Promise.resolve((this.value = value));
  flip = () => Promise.resolve((this.value = 1 - this.value));
  multi = () => ({ exec: this.flip });
}

type Subject = { readonly direct: Redis; readonly redis: Redis; copy: number };

/** The code keeps a copy of the value in memory. */
async function verdictOf(flip: (redis: Redis) => Promise<number>, options?: InterleaveOptions) {
  const graph = graphOf({
    initial: [{ value: 0, copy: 0 }],
    labels: [{ action: 'Flip', args: [] }],
    next: ({ value }) => [{ value: 1 - Number(value), copy: 1 - Number(value) }],
  });
  const binding: RunningBinding<Subject> = {
    name: 'flip',
    spec: 'Flip.tla',
    deterministic: true,
    overlap: { strict: true, faults: 0 },
    start(_constants, _initial, runtime) {
      const direct = new Redis();
      return { direct, redis: runtime.interleave(direct, options), copy: 0 };
    },
    actions: { Flip: async (s) => void (s.copy = await flip(s.redis)) },
    observe: ({ direct, copy }) => ({ value: direct.value, copy }),
  };
  const { verdict } = await searchSchedules({
    ...unlimited,
    graph,
    binding,
    coverage: new EdgeCoverage(graph),
    options: { constants: {}, parameterNames: { Flip: [] }, boundedLeaves: false },
    settings: resolveSettings({ steps: 400 }),
  }).then(totalsOf);
  return verdict;
}

it(
  'passes code that relies on the order of replies, unless the store has several connections',
  { tags: 'full' },
  async () => {
    expect(await verdictOf((redis) => redis.flip())).toBe('ok');
    expect(await verdictOf((redis) => redis.multi().exec())).toBe('ok');
    expect(await verdictOf((redis) => redis.flip(), { ordered: false })).toBe('violation');
  },
);

it('still finds a race between two commands', async () => {
  expect(await verdictOf(async (redis) => redis.set(1 - (await redis.get())))).toBe('violation');
});

it.each([1, 2, 3])(
  'keeps requests and replies in order without a search (seed %i)',
  async (seed) => {
    const runtime = new SubjectRuntime(new Random(seed));
    const redis = runtime.api.interleave(new Redis());
    const [values, replies]: [number[], number[]] = [[1, 2, 3, 4, 5], []];
    await runtime.run(() => Promise.all(values.map(async (n) => replies.push(await redis.set(n)))));
    expect([replies, redis.value]).toEqual([values, 5]);
  },
);
