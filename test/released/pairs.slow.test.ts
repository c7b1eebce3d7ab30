/**
 * Users' programs get the right verdicts: the correct version of a pair passes, and the broken one has the
 * violations that the pair states. `pairRunner/pair.ts` describes their files. To run one kind, pass `-t KIND`.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../../bench/postgres/server.ts';
import { deferredIf } from '../tier.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { installBuild, scriptMs, type InstalledBuild } from './pairRunner/installedBuild.ts';
import { pairs, type Pair } from './pairRunner/pair.ts';

const inGate = new Set([
  'auction',
  'coupons',
  'cold-start',
  'likes',
  'lockers',
  'parking',
  'pool',
  'quotas',
]);
const timeout = 2 * scriptMs;

const kindsOf = (some: readonly Pair[]): Set<string> => new Set(some.flatMap(({ kinds }) => kinds));

it('the gate has a pair of each kind', () => {
  expect(kindsOf(pairs.filter(({ name }) => inGate.has(name)))).toEqual(kindsOf(pairs));
});

describe.skipIf(!hasJava)('the pair', () => {
  let build: InstalledBuild;

  beforeAll(async () => {
    build = await installBuild();
    return () => build.close();
  });

  for (const pair of pairs) {
    const skip = pair.kinds.includes('postgres') && !hasPostgres;
    const options = { ...deferredIf(!inGate.has(pair.name)), skip, timeout };

    const title = `${pair.name} (${pair.kinds.join(', ')})`;

    it(`${title} passes if it is correct`, options, async () => {
      const { result, output } = await build.judge(pair, 'correct');
      expect(result, output).toEqual({ verdict: 'ok', exitCode: 0, violations: [] });
    });

    it(`${title} fails if it is broken`, options, async () => {
      const { result, output } = await build.judge(pair, 'broken');
      const { violations } = pair;
      expect(result, output).toEqual({ verdict: 'violation', exitCode: 1, violations });
    });
  }

  it.for(['auction', 'licences', 'profiles', 'reminders', 'carts'])(
    '%s has no violation if its bug is a syntax error',
    { tags: ['full'], timeout },
    async (name) => {
      const pair = pairs.find((each) => each.name === name)!;
      const bug = { ...pair.bug, replace: ')(]' };
      const { result, output } = await build.judge({ ...pair, bug }, 'broken');
      expect(result.verdict, output).toBe('none');
    },
  );
});
