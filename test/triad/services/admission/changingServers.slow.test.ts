/**
 * Tests eight routers of one table whose token server is intermittently unresponsive, or is killed
 * and restarted. The token server holds the table's token bucket, from which the routers request
 * tokens. Its `run` identifies one run of its process.
 */
import { expect, it } from 'vitest';
import { SimulatedClock } from '../../../../bench/lessons/simulatedClock.ts';
import { HashRing } from '../../../../src/services/admission/hashRing.ts';
import { tokensPerUnit } from '../../../../src/services/admission/limits.ts';
import { TableBuckets } from '../../../../src/services/admission/tableBuckets.ts';
import { setupOf } from '../../../../src/services/admission/tableLimits.ts';
import {
  decodeTokenRequest,
  decodeTokenResponse,
  encodeTokenRequest,
} from '../../../../src/services/admission/tokenCodec.ts';
import { AdmissionClient } from '../../../../src/services/admission/admissionClient.ts';
import type {
  Payer,
  AdmissionClientOptions,
} from '../../../../src/services/admission/admissionClient.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';

const payer: Payer = { id: 't', kind: 'write', partitions: 1, units: 20, isOnDemand: false };
const servers = ['n1', 'n2', 'n3'];
const [primary] = new HashRing(servers).serversOf('write t') as [string];
const stepMs = 100;
const requestTimeoutMs = 250;

interface Scenario {
  readonly requestsPerSecond: (nowMs: number) => number;
  readonly seconds: number;
  /** Whether the table's primary server is unresponsive at this time. */
  readonly isPrimaryUnresponsive: (nowMs: number) => boolean;
  /** Whether a router, given by its index, reaches a server. By default, all do. */
  readonly reaches?: (router: number, server: string) => boolean;
  readonly restartsAt?: (nowMs: number) => boolean;
}

/** Returns the number of requests admitted in each step, and the total number throttled. */
async function runScenario(scenario: Scenario): Promise<{ admitted: number[]; throttled: number }> {
  const clock = new SimulatedClock();
  const startServer = (id: string) =>
    new TableBuckets({ run: `${id} ${clock.nowMs()}`, nowMs: clock.nowMs });
  const runningServers = new Map(servers.map((id) => [id, startServer(id)]));
  const requestTokens: AdmissionClientOptions['requestFromServer'] = async (
    server,
    tokenRequest,
  ) => {
    if (server === primary && scenario.isPrimaryUnresponsive(clock.nowMs()))
      return new Promise((resolve) => clock.after(requestTimeoutMs, () => resolve(undefined)));
    return decodeTokenResponse(
      JSON.stringify(
        runningServers
          .get(server)!
          .handleRequest(decodeTokenRequest(encodeTokenRequest(tokenRequest))!),
      ),
    );
  };
  const routers = Array.from({ length: 8 }, (_, i) => {
    return new AdmissionClient({
      clock,
      requestFromServer: async (server, tokenRequest) =>
        scenario.reaches?.(i, server) === false ? undefined : requestTokens(server, tokenRequest),
      servers,
      router: `r${i}`,
      isEnforced: true,
    });
  });
  const random = new SeededRandom(1);
  const counts = { admitted: [] as number[], throttled: 0 };
  const request = async (): Promise<void> => {
    await (random.chance(0.5) ? routers[0]! : random.pick(routers)).take(payer, 1);
    counts.admitted[counts.admitted.length - 1]! += 1;
  };
  while (clock.nowMs() < scenario.seconds * 1_000) {
    if (scenario.restartsAt?.(clock.nowMs()) === true)
      runningServers.set(primary, startServer(primary));
    counts.admitted.push(0);
    for (let i = 0; i < (scenario.requestsPerSecond(clock.nowMs()) * stepMs) / 1_000; i += 1)
      request().catch(() => (counts.throttled += 1));
    await clock.advance(stepMs);
  }
  return counts;
}

it(
  'keeps a table within the bound of the spec if its server is repeatedly unresponsive',
  { tags: 'full' },
  async () => {
    const isPrimaryUnresponsive = (nowMs: number): boolean => nowMs % 10_000 >= 9_700;
    const { admitted } = await runScenario({
      requestsPerSecond: () => 80,
      seconds: 600,
      isPrimaryUnresponsive,
    });
    const { rate, bucketCap, lifetime } = setupOf(payer);
    // Find the largest excess over the table's rate in any window of whole steps.
    let [excess, highestExcess] = [0, 0];
    for (const units of admitted) {
      excess = Math.max(0, excess + units - (rate * stepMs) / tokensPerUnit);
      highestExcess = Math.max(highestExcess, excess);
    }
    // The bound allows for one restart.
    expect(highestExcess).toBeLessThanOrEqual(
      (2 * bucketCap + rate * (lifetime - 1)) / tokensPerUnit,
    );
    expect(highestExcess).toBeGreaterThan((0.9 * bucketCap) / tokensPerUnit);
  },
);

it(
  'admits the bound once for each server among which a partition divides the routers',
  { tags: 'full' },
  async () => {
    const seconds = 60;
    const { admitted } = await runScenario({
      requestsPerSecond: () => 1_200,
      seconds,
      isPrimaryUnresponsive: () => false,
      reaches: (router, server) => server === servers[router % servers.length],
    });
    const { rate, bucketCap, lifetime } = setupOf(payer);
    const bound = (bucketCap + rate * (seconds * 1_000 + lifetime - 1)) / tokensPerUnit;
    const total = admitted.reduce((sum, units) => sum + units);
    expect(Math.ceil(total / bound)).toBe(servers.length);
  },
);

it('does not throttle a burst, however often the server is killed and restarted', async () => {
  const { throttled } = await runScenario({
    // The load pauses from just before the second restart until well after it.
    requestsPerSecond: (nowMs) => (nowMs > 31_500 && nowMs < 38_000 ? 0 : 60),
    seconds: 60,
    isPrimaryUnresponsive: (nowMs) => nowMs % 20_000 >= 10_000 && nowMs % 20_000 < 12_000,
    restartsAt: (nowMs) => nowMs % 20_000 === 12_000,
  });
  expect(throttled).toBe(0);
});
