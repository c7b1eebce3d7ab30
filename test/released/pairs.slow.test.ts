/**
 * Users' programs keep the right verdicts of their releases: the correct version of a pair passes, and the broken
 * one has the violations that its release found. A language model wrote the programs with only what the manuals
 * of 0.4.0 and 0.5.0 describe. `pairRunner/pair.ts` describes their files. To run one kind, pass `-t KIND`.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../../bench/postgres/server.ts';
import { deferredIf } from '../tier.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { installBuild, scriptMs, type InstalledBuild } from './pairRunner/installedBuild.ts';
import { inputsHash, pairs, recordingOf, variants, type Pair } from './pairRunner/pair.ts';
import { repository } from './unpack.ts';

const inGate = new Set([
  '0.4.0/auction',
  '0.4.0/coupons',
  '0.5.0/cold-start',
  '0.5.0/likes',
  '0.5.0/lockers',
  '0.5.0/parking',
  '0.5.0/pool',
  '0.5.0/quotas',
]);
const timeout = 2 * scriptMs;

const kindsOf = (some: readonly Pair[]): Set<string> => new Set(some.flatMap(({ kinds }) => kinds));

describe('the pairs', () => {
  it('have one of each kind in the gate', () => {
    expect(kindsOf(pairs.filter(({ name }) => inGate.has(name)))).toEqual(kindsOf(pairs));
  });

  it('are unchanged since they were recorded (npm run pairs:record)', () => {
    const changed = pairs.filter((pair) => recordingOf(pair)?.inputs !== inputsHash(pair));
    expect(changed.map(({ name }) => name)).toEqual([]);
  });

  it('got the right verdicts from their own releases', () => {
    for (const pair of pairs) {
      expect(recordingOf(pair)?.releases[pair.release], pair.name).toMatchObject({
        correct: { verdict: 'ok' },
        broken: { verdict: 'violation' },
      });
    }
  });
});

describe.skipIf(!hasJava)('on the current build', () => {
  let build: InstalledBuild;

  beforeAll(async () => {
    build = await installBuild(repository);
    return () => build.close();
  });

  for (const pair of pairs) {
    const skip = pair.kinds.includes('postgres') && !hasPostgres;
    const options = { ...deferredIf(!inGate.has(pair.name)), skip, timeout };

    for (const variant of variants) {
      const title = `the ${variant} ${pair.name} keeps its verdict (${pair.kinds.join(', ')})`;
      it(title, options, async () => {
        const { result, output } = await build.judge(pair, variant);
        expect(result, output).toEqual(recordingOf(pair)?.releases[pair.release]?.[variant]);
      });
    }
  }

  it.for(['0.4.0/auction', '0.4.0/licences', '0.4.0/profiles', '0.4.0/reminders', '0.5.0/carts'])(
    'a syntax error in %s does not count as a detected bug',
    { tags: ['full'], timeout },
    async (name) => {
      const pair = pairs.find((each) => each.name === name)!;
      const bug = { ...pair.bug, replace: ')(]' };
      const { result, output } = await build.judge({ ...pair, bug }, 'broken');
      expect(result.verdict, output).toBe('none');
    },
  );
});
