/**
 * Tests eight routers of one table whose token server is intermittently unresponsive, or is killed
 * and restarted.
 */
import { expect, it } from 'vitest';
import { SimulatedClock } from '../../../bench/lessons/simulatedClock.ts';
import { HashRing } from '../../../src/services/admission/hashRing.ts';
import { unitTokens } from '../../../src/services/admission/limits.ts';
import { TableBuckets } from '../../../src/services/admission/tableBuckets.ts';
import { setupOf } from '../../../src/services/admission/tableLimits.ts';
import { askedIn, readTokens, tokensKey } from '../../../src/services/admission/tokensText.ts';
import { Tolls } from '../../../src/services/admission/tolls.ts';
import type { Payer, TollsOptions } from '../../../src/services/admission/tolls.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';

const payer: Payer = { id: 't', kind: 'write', partitions: 1, units: 20, isOnDemand: false };
const servers = ['n1', 'n2', 'n3'];
const [first] = new HashRing(servers).serversOf('write t') as [string];
const stepMs = 100;
const silenceMs = 250;

interface Run {
  readonly perSecond: (nowMs: number) => number;
  readonly seconds: number;
  /** Whether the table's primary server is unresponsive at this time. */
  readonly isSilent: (nowMs: number) => boolean;
  readonly isStartedAnew?: (nowMs: number) => boolean;
}

/** Returns the number of requests admitted in each step, and the total number throttled. */
async function run(o: Run): Promise<{ admitted: number[]; throttled: number }> {
  const clock = new SimulatedClock();
  const begin = (id: string) =>
    new TableBuckets({ run: `${id} ${clock.nowMs()}`, nowMs: clock.nowMs });
  const running = new Map(servers.map((id) => [id, begin(id)]));
  const ask: TollsOptions['ask'] = async (server, asked) => {
    if (server === first && o.isSilent(clock.nowMs()))
      return new Promise((done) => clock.after(silenceMs, () => done(undefined)));
    return readTokens(JSON.stringify(running.get(server)!.answer(askedIn(tokensKey(asked))!)));
  };
  const routers = Array.from({ length: 8 }, (_, i) => {
    return new Tolls({ clock, ask, servers, router: `r${i}`, isHeld: true });
  });
  const random = new SeededRandom(1);
  const counts = { admitted: [] as number[], throttled: 0 };
  const request = async (): Promise<void> => {
    await (random.chance(0.5) ? routers[0]! : random.pick(routers)).take(payer, 1);
    counts.admitted[counts.admitted.length - 1]! += 1;
  };
  while (clock.nowMs() < o.seconds * 1_000) {
    if (o.isStartedAnew?.(clock.nowMs()) === true) running.set(first, begin(first));
    counts.admitted.push(0);
    for (let i = 0; i < (o.perSecond(clock.nowMs()) * stepMs) / 1_000; i += 1)
      request().catch(() => (counts.throttled += 1));
    await clock.pass(stepMs);
  }
  return counts;
}

it('keeps a table within the bound of the spec if its server is repeatedly unresponsive', async () => {
  const isSilent = (nowMs: number): boolean => nowMs % 10_000 >= 9_700;
  const { admitted } = await run({ perSecond: () => 80, seconds: 600, isSilent });
  const { rate, bucketCap, lifetime } = setupOf(payer);
  let [excess, highest] = [0, 0];
  for (const units of admitted) {
    excess = Math.max(0, excess + units - (rate * stepMs) / unitTokens);
    highest = Math.max(highest, excess);
  }
  // The bound allows for one restart.
  expect(highest).toBeLessThanOrEqual((2 * bucketCap + rate * (lifetime - 1)) / unitTokens);
  expect(highest).toBeGreaterThan((0.9 * bucketCap) / unitTokens);
});

it('does not throttle a burst, however often the server is killed and restarted', async () => {
  const { throttled } = await run({
    // The load pauses from just before the second restart until well after it.
    perSecond: (nowMs) => (nowMs > 31_500 && nowMs < 38_000 ? 0 : 60),
    seconds: 60,
    isSilent: (nowMs) => nowMs % 20_000 >= 10_000 && nowMs % 20_000 < 12_000,
    isStartedAnew: (nowMs) => nowMs % 20_000 === 12_000,
  });
  expect(throttled).toBe(0);
});
