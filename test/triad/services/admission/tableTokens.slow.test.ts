/**
 * Tests the routers of one table and the token servers that hold its token bucket, in simulated
 * time. Routers request tokens from the server, and spend them on client requests.
 */
import { describe, expect, it, vi } from 'vitest';
import { SimulatedClock } from '../../../../bench/lessons/simulatedClock.ts';
import { TableBuckets } from '../../../../src/services/admission/tableBuckets.ts';
import type {
  TokenResponse,
  TokenRequest,
} from '../../../../src/services/admission/tableBuckets.ts';
import { setupOf } from '../../../../src/services/admission/tableLimits.ts';
import type { TableRate } from '../../../../src/services/admission/tableLimits.ts';
import { TableTokens } from '../../../../src/services/admission/tableTokens.ts';
import type { AdmissionResult } from '../../../../src/services/admission/tableTokens.ts';
import {
  decodeTokenRequest,
  encodeTokenRequest,
} from '../../../../src/services/admission/tokenCodec.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';
import { isLong } from '../../../tier.ts';

const tokensPerUnit = 1_000;

class Cluster {
  readonly clock = new SimulatedClock();
  /** The buckets of the running server, or undefined if no server is running. */
  server: TableBuckets | undefined = this.newServer('first');
  /** Drops the previous server's bucket level from requests, so that only the restart budget limits bursts. */
  omitsLevels = false;
  readonly routers: readonly TableTokens[];

  constructor(rate: TableRate, routers: number) {
    this.routers = Array.from({ length: routers }, (_, i) => {
      const requestTokens = (request: TokenRequest): Promise<TokenResponse | undefined> =>
        Promise.resolve(
          this.server?.handleRequest(this.omitsLevels ? { ...request, seen: undefined } : request),
        );
      const options = { bucket: 't write', router: `r${i}`, clock: this.clock, requestTokens };
      return new TableTokens(rate, options);
    });
  }

  newServer(run: string): TableBuckets {
    return new TableBuckets({ run, nowMs: this.clock.nowMs });
  }
}

const provisioned = { units: 100, isOnDemand: false };

it(
  'keeps 8 routers with a skewed load within the bound of the spec in every window',
  { tags: 'full' },
  async () => {
    // The burst capacity lasts for 150 seconds.
    const seconds = isLong ? 600 : 200;
    const cluster = new Cluster(provisioned, 8);
    const { clock, routers } = cluster;
    const random = new SeededRandom(3);
    const stepMs = 50;
    const admitted: number[] = [];
    const counts: Record<AdmissionResult, number> = {
      admitted: 0,
      throttled: 0,
      serverUnreachable: 0,
    };
    for (let atMs = 0; atMs < seconds * 1_000; atMs += stepMs) {
      admitted.push(0);
      // The load is three times the rate, and one router sends half of it.
      for (let i = 0; i < 15; i += 1) {
        const router = routers[random.chance(0.5) ? 0 : random.below(routers.length)]!;
        void Promise.resolve(router.take(tokensPerUnit)).then((result) => {
          counts[result] += 1;
          // Count the request in the step that admits it, which may be later than the step that sent
          // it.
          if (result === 'admitted') admitted[admitted.length - 1]! += 1;
        });
      }
      await clock.advance(stepMs);
    }
    expect(admitted.reduce((total, units) => total + units, 0)).toBe(counts.admitted);
    const { rate, bucketCap, lifetime } = setupOf(provisioned);
    const boundUnits = (bucketCap + rate * (lifetime - 1)) / tokensPerUnit;
    // Find the largest excess over the rate in any window of whole steps.
    let excess = 0;
    let highestExcess = 0;
    for (const units of admitted) {
      excess = Math.max(0, excess + units - (rate * stepMs) / tokensPerUnit);
      highestExcess = Math.max(highestExcess, excess);
    }
    expect(highestExcess).toBeLessThanOrEqual(boundUnits);
    expect(counts.serverUnreachable).toBe(0);
    // The table's whole capacity is served: its burst, plus its rate for the entire run.
    const capacity = bucketCap / tokensPerUnit + seconds * rate;
    expect(counts.admitted).toBeGreaterThan(0.97 * capacity);
    expect(counts.admitted).toBeLessThanOrEqual(capacity + 1);
  },
);

it('throttles no request below the limit, whether the server stops, restarts or stays down', async () => {
  const cluster = new Cluster(provisioned, 3);
  const { clock, routers } = cluster;
  const counts: Record<AdmissionResult, number> = {
    admitted: 0,
    throttled: 0,
    serverUnreachable: 0,
  };
  const sendLoadFor = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds * 80; i += 1) {
      void Promise.resolve(routers[i % 3]!.take(tokensPerUnit)).then(
        (result) => (counts[result] += 1),
      );
      await clock.advance(12.5);
    }
  };
  await sendLoadFor(5);
  cluster.server = undefined;
  await sendLoadFor(5);
  expect(counts.serverUnreachable).toBeGreaterThan(0);
  cluster.server = cluster.newServer('second');
  await sendLoadFor(5);
  cluster.server = cluster.newServer('third');
  await sendLoadFor(5);
  expect(counts.throttled).toBe(0);
  expect(counts.admitted + counts.serverUnreachable).toBe(20 * 80);
});

it(
  'grants no burst after too many server restarts, if routers do not report the bucket level',
  { tags: 'full' },
  async () => {
    const cluster = new Cluster({ units: 10, isOnDemand: false }, 1);
    cluster.omitsLevels = true;
    const countAdmittedOfBurst = async (count: number): Promise<number> => {
      const take = async (): Promise<AdmissionResult> => cluster.routers[0]!.take(tokensPerUnit);
      const result = Array.from({ length: count }, take);
      await cluster.clock.advance(200);
      return (await Promise.all(result)).filter((outcome) => outcome === 'admitted').length;
    };
    // One extra request may be waiting for the next unit.
    expect([3_000, 3_001]).toContain(await countAdmittedOfBurst(5_000));
    cluster.server = cluster.newServer('second');
    await cluster.clock.advance(5_000);
    expect(await countAdmittedOfBurst(5_000)).toBeGreaterThanOrEqual(3_000);
    cluster.server = cluster.newServer('third');
    await cluster.clock.advance(5_000);
    expect(await countAdmittedOfBurst(5_000)).toBeLessThan(100);
  },
);

it('throttles no request below the limit even if servers repeatedly restart with no state', async () => {
  const cluster = new Cluster({ units: 50, isOnDemand: false }, 1);
  const counts: Record<AdmissionResult, number> = {
    admitted: 0,
    throttled: 0,
    serverUnreachable: 0,
  };
  for (let i = 0; i < 60 * 30; i += 1) {
    // Every ten seconds the server is down for two seconds, and then a new one starts.
    const second = Math.floor(i / 30) % 10;
    if (second === 5) cluster.server = undefined;
    else if (second === 7) cluster.server ??= cluster.newServer(`server ${i}`);
    void Promise.resolve(cluster.routers[0]!.take(tokensPerUnit)).then(
      (result) => (counts[result] += 1),
    );
    await cluster.clock.advance(100 / 3);
  }
  await cluster.clock.advance(1_000);
  expect(counts.throttled).toBe(0);
  expect(counts.admitted).toBeGreaterThan(1_000);
  expect(counts.admitted + counts.serverUnreachable).toBe(60 * 30);
});

it('charges a request’s extra cost before admitting the next request', async () => {
  const cluster = new Cluster({ units: 1, isOnDemand: false }, 1);
  const [router] = cluster.routers;
  const take = async (): Promise<AdmissionResult> => {
    const result = router!.take(tokensPerUnit);
    await cluster.clock.advance(100);
    return result;
  };
  expect(await take()).toBe('admitted');
  router!.addDebt(310 * tokensPerUnit);
  expect(await take()).toBe('throttled');
  await cluster.clock.advance(20_000);
  expect(await take()).toBe('admitted');
});

it('serves a request after a pause, although its last request for tokens was refused until it expired', async () => {
  const cluster = new Cluster({ units: 1, isOnDemand: false }, 1);
  const [{ clock }, router] = [cluster, cluster.routers[0]!];
  const refusal = { run: 'first', tokens: 0, laterMs: 1_000, units: 1, left: 0 };
  const refusing = vi.spyOn(cluster.server!, 'handleRequest').mockReturnValue(refusal);
  expect(await router.take(tokensPerUnit)).toBe('throttled');
  await clock.advance(60_000);
  refusing.mockRestore();
  expect(await router.take(tokensPerUnit)).toBe('admitted');
});

it.each([
  { before: 1, after: 100 },
  { before: 100, after: 1 },
])(
  'keeps a new rate of $after units while an idle router that knows only $before repays its debt',
  async ({ before, after }) => {
    const { clock, routers, server } = new Cluster({ units: before, isOnDemand: false }, 2);
    const [idle, busy] = [routers[0]!, routers[1]!];
    await idle.take(700 * before * tokensPerUnit);
    await clock.advance(2_000);
    const requests = vi.spyOn(server!, 'handleRequest');
    busy.rate = { units: after, isOnDemand: false };
    void busy.take(tokensPerUnit);
    await clock.advance(10_000);
    expect(requests).toHaveBeenCalledWith(expect.objectContaining({ units: before }));
    expect(requests).not.toHaveReturnedWith(expect.objectContaining({ units: before }));
    const [request] = requests.mock.lastCall!;
    expect(decodeTokenRequest(encodeTokenRequest(request))).toEqual(request);
  },
);

it('reports its estimate of the bucket only until a server has responded', async () => {
  const cluster = new Cluster(provisioned, 1);
  const [{ clock, server }, router] = [cluster, cluster.routers[0]!];
  const requests = vi.spyOn(server!, 'handleRequest');
  cluster.server = undefined;
  expect(await router.take(tokensPerUnit)).toBe('serverUnreachable');
  cluster.server = server;
  await clock.advance(2_000);
  router.addDebt(500 * tokensPerUnit);
  await clock.advance(100);
  expect(requests.mock.calls.map(([{ seen }]) => seen?.run)).toEqual(['estimated', 'first']);
});

/** Admits 100 reads at once, which each turn out to cost 100 units. Returns the units served. */
async function readConcurrently({ clock, routers }: Cluster): Promise<number> {
  const router = routers[0]!;
  const payment = { paid: tokensPerUnit, credit: 0 };
  const read = async (): Promise<number> => {
    if ((await router.take(payment.paid)) === 'throttled') return 0;
    await new Promise<void>((resolve) => clock.after(50, resolve));
    if ((await router.settle(payment, 100 * tokensPerUnit)) !== 'throttled') return 100;
    router.complete(payment, 0);
    return 0;
  };
  const reads = Array.from({ length: 100 }, read);
  await clock.advance(500);
  return (await Promise.all(reads)).reduce((sum, units) => sum + units);
}

describe('concurrent requests whose costs are known only afterwards', () => {
  it('overdraw a table by one request at most', async () => {
    const served = await readConcurrently(new Cluster({ units: 1, isOnDemand: false }, 1));
    expect(served).toBeGreaterThanOrEqual(200);
    expect(served).toBeLessThanOrEqual(400);
  });

  it('are all served by a table that has the capacity', async () => {
    expect(await readConcurrently(new Cluster(provisioned, 1))).toBe(10_000);
  });

  it('get one burst in all if no server responds at first', async () => {
    const cluster = new Cluster({ units: 1, isOnDemand: false }, 1);
    cluster.server = undefined;
    const whileDown = await readConcurrently(cluster);
    cluster.server = cluster.newServer('second');
    await cluster.clock.advance(2_000);
    expect(whileDown).toBeGreaterThanOrEqual(200);
    expect(whileDown + (await readConcurrently(cluster))).toBeLessThanOrEqual(400);
  });
});

it('throttles at once when a large table has no tokens, and never delays a request for long', async () => {
  const { clock, routers } = new Cluster({ units: 1_000, isOnDemand: false }, 1);
  const router = routers[0]!;
  // Use up the burst capacity.
  router.addDebt(300_000 * tokensPerUnit);
  const counts: Record<AdmissionResult, number> = {
    admitted: 0,
    throttled: 0,
    serverUnreachable: 0,
  };
  let longestMs = 0;
  for (let i = 0; i < 1_500; i += 1) {
    const atMs = clock.nowMs();
    void Promise.resolve(router.take(4 * tokensPerUnit)).then((result) => {
      counts[result] += 1;
      longestMs = Math.max(longestMs, clock.nowMs() - atMs);
    });
    await clock.advance(4 / 3);
  }
  await clock.advance(200);
  expect(counts.admitted + counts.throttled).toBe(1_500);
  // The rate allows 500.
  expect(counts.admitted).toBeGreaterThan(495);
  expect(longestMs).toBeLessThanOrEqual(110);
});

describe('an on-demand table whose server restarts', () => {
  const onDemand = { units: 4_000, isOnDemand: true };
  const windowSeconds = 30 * 60 + 20;

  /**
   * Sends `units` per second, shared evenly by the routers, and returns how many units were
   * throttled.
   */
  async function countThrottled(
    { clock }: Cluster,
    routers: readonly TableTokens[],
    { units, seconds }: { readonly units: number; readonly seconds: number },
  ): Promise<number> {
    const unitsPerRouter = units / routers.length;
    let throttledUnits = 0;
    for (let second = 0; second < seconds; second += 1) {
      for (const router of routers) {
        void Promise.resolve(router.take(unitsPerRouter * tokensPerUnit)).then((result) => {
          if (result === 'throttled') throttledUnits += unitsPerRouter;
        });
        await clock.advance(1_000 / routers.length);
      }
    }
    return throttledUnits;
  }

  it('keeps the capacity that it has grown to, although a router that is unaware of the growth also requests tokens', async () => {
    const cluster = new Cluster(onDemand, 2);
    const { routers } = cluster;
    await countThrottled(cluster, routers.slice(1), { units: 4_000, seconds: windowSeconds });
    expect(routers.map(({ units }) => Math.round(units / 1_000))).toEqual([4, 8]);
    cluster.server = cluster.newServer('second');
    expect(await countThrottled(cluster, routers, { units: 7_500, seconds: 50 })).toBe(0);
  });

  it('serves twice the peak that the previous server had observed over half an hour', async () => {
    const cluster = new Cluster(onDemand, 1);
    const { routers } = cluster;
    await countThrottled(cluster, routers, { units: 3_500, seconds: windowSeconds / 2 });
    cluster.server = cluster.newServer('second');
    await countThrottled(cluster, routers, { units: 3_500, seconds: windowSeconds / 2 });
    expect(await countThrottled(cluster, routers, { units: 6_900, seconds: 50 })).toBe(0);
  });
});

it('keeps no more than one second of a lowered rate', async () => {
  const { clock, routers } = new Cluster(provisioned, 1);
  const router = routers[0]!;
  const payment = { paid: 100 * tokensPerUnit, credit: 0 };
  await router.take(payment.paid);
  router.complete(payment, 0);
  await clock.advance(10_000);
  // This moves the refunded tokens to the account.
  await router.take(tokensPerUnit);
  router.rate = { units: 1, isOnDemand: false };
  const results = Array.from({ length: 500 }, async () => router.take(tokensPerUnit));
  await clock.advance(200);
  const admitted = (await Promise.all(results)).filter((result) => result === 'admitted');
  expect([300, 301]).toContain(admitted.length);
});

it('draws the tokens that it spent while its first answered request was in flight', async () => {
  const cluster = new Cluster({ units: 1, isOnDemand: false }, 1);
  const [{ clock }, router] = [cluster, cluster.routers[0]!];
  cluster.server = undefined;
  await router.take(tokensPerUnit);
  await clock.advance(10_000);
  cluster.server = cluster.newServer('second');
  const requests = vi.spyOn(cluster.server, 'handleRequest');
  // The first of these sends the request, which reports that one alone.
  for (let i = 0; i < 100; i += 1) expect(router.take(tokensPerUnit)).toBe('serverUnreachable');
  await clock.advance(100);
  const { left } = requests.mock.results.at(-1)!.value as TokenResponse;
  expect(left).toBeLessThan(201 * tokensPerUnit);
});

describe('a refund beyond one second of the rate', () => {
  const rate = { units: 1, isOnDemand: false };
  const payment = { paid: 40 * tokensPerUnit, credit: 0 };

  it('stays in the bucket, even if the server then changes', async () => {
    const cluster = new Cluster(rate, 1);
    const [{ clock }, router] = [cluster, cluster.routers[0]!];
    for (let i = 0; i < 7; i += 1) {
      await router.take(payment.paid);
      await clock.advance(20);
      router.complete(payment, i === 0 ? payment.paid : 0);
      await clock.advance(5_000);
    }
    cluster.server = cluster.newServer('second');
    const results = Array.from({ length: 400 }, async () => router.take(tokensPerUnit));
    await clock.advance(200);
    const admitted = (await Promise.all(results)).filter((result) => result === 'admitted');
    expect(admitted).toHaveLength(300 - 40 + 7 * 5);
  });

  it.each([
    { run: 'first', seconds: 0, left: 40 },
    { run: 'first', seconds: 30, left: 10 },
    { run: 'first', seconds: 50, left: 0 },
    { run: 'another', seconds: 0, left: 0 },
  ])(
    'adds $left units to a bucket drained $seconds s after a grant of run $run',
    async ({ run, seconds, left }) => {
      const { clock, server } = new Cluster(rate, 0);
      const request = { ...rate, bucket: 't', router: 'r', number: 1, refused: 0, restarts: 0 };
      const { grant, tokens } = server!.handleRequest({ ...request, wanted: payment.paid });
      await clock.advance(seconds * 1_000);
      server!.handleRequest({ ...request, number: 2, wanted: 300 * tokensPerUnit });
      const returned = { run, grant: grant!, number: 1, tokens };
      const message = decodeTokenRequest(encodeTokenRequest({ ...request, wanted: 0, returned }))!;
      expect(server!.handleRequest(message).left).toBe(left * tokensPerUnit);
    },
  );
});
