/**
 * Tests of thousands of concurrent writes. Each is either acknowledged or reported as not applied.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { writesInFlightMax } from '../../../../src/services/node/serving/requests.ts';
import { Unavailable } from '../../../../src/services/requests/client.ts';
import { SteppedRegion } from '../replica/steppedRegion.ts';

const leaseMs = 2_000;

let region: SteppedRegion;
beforeEach(async () => {
  region = await SteppedRegion.start(1, leaseMs);
  await region.advance(5_000);
});
afterEach(() => region.close());

/** Advances time until all writes have settled, and counts their outcomes by error name or `ok`. */
async function countOutcomes(
  writes: readonly Promise<unknown>[],
): Promise<ReadonlyMap<string, number>> {
  const countsByOutcome = new Map<string, number>();
  const record = (name: string): void =>
    void countsByOutcome.set(name, (countsByOutcome.get(name) ?? 0) + 1);
  let pending = writes.length;
  for (const write of writes) {
    write
      .then(
        () => record('ok'),
        ({ name }: Error) => record(name),
      )
      .finally(() => (pending -= 1));
  }
  while (pending > 0) await region.advance(10);
  return countsByOutcome;
}

describe('a burst of writes', () => {
  it('from one client is queued, and every write is applied', { tags: 'full' }, async () => {
    const client = region.client('one', 60_000);
    const keys = Array.from({ length: 1_500 }, (_, i) => `k${i}`);
    expect(await countOutcomes(keys.map((key) => client.put(key, key)))).toEqual(
      new Map([['ok', keys.length]]),
    );
    client.close();
  });

  it(
    "from many clients is admitted up to the leader's limit, and the rest succeeds later",
    { tags: 'full' },
    async () => {
      const clients = Array.from({ length: 6 }, (_, i) => region.client(`c${i}`, 60_000));
      const writes = clients.flatMap((client, i) =>
        Array.from({ length: 300 }, (_, j) => client.put(`${i} ${j}`, 'v')),
      );
      const [leader] = region.serving(1);
      const { replicas } = region.nodes.get(leader!)!;
      let peakWaiting = 0;
      const sampler = setInterval(() => {
        peakWaiting = Math.max(peakWaiting, replicas.get(1)!.state.waiting.length);
      }, 0);
      expect(await countOutcomes(writes)).toEqual(new Map([['ok', writes.length]]));
      clearInterval(sampler);
      expect(peakWaiting).toBeLessThanOrEqual(writesInFlightMax);
      for (const client of clients) client.close();
    },
  );

  it('to a group without a leader does not delay other groups', { tags: 'full' }, async () => {
    await region.close();
    region = await SteppedRegion.start(3, leaseMs);
    await region.advance(5_000);
    for (const replica of region.replicasOf(1)) replica.stopServing();
    const client = region.client('one', 8_000);
    const keys = Array.from({ length: 1_200 }, (_, i) => `k${i}`);
    const puts = (includesGroup: (group: number) => boolean): Promise<unknown>[] =>
      keys.filter((key) => includesGroup(client.groupOf(key))).map((key) => client.put(key, 'v'));
    const leaderlessOutcomes = countOutcomes(puts((group) => group === 1));
    const otherGroupWrites = puts((group) => group !== 1);
    let elapsedMs = 0;
    const otherGroupOutcomes = countOutcomes(otherGroupWrites);
    for (let isOver = false; !isOver; elapsedMs += 100) {
      await Promise.race([otherGroupOutcomes.then(() => (isOver = true)), region.advance(100)]);
    }
    expect(await otherGroupOutcomes).toEqual(new Map([['ok', otherGroupWrites.length]]));
    expect(elapsedMs).toBeLessThan(4_000);
    expect((await leaderlessOutcomes).get('ok')).toBeUndefined();
    client.close();
  });

  it('that is still queued at its timeout is reported to have had no effect', async () => {
    const client = region.client('late', 1_500);
    for (const node of ['n1', 'n2', 'n3']) region.cut(node);
    const writes = Array.from({ length: 600 }, (_, i) => client.put(`k${i}`, 'v'));
    const lastWriteError = writes.at(-1)!.catch((error: Error) => error);
    const countsByOutcome = await countOutcomes(writes);
    expect(await lastWriteError).toBeInstanceOf(Unavailable);
    expect(((await lastWriteError) as Error).message).toContain('Start fewer operations at once');
    expect(countsByOutcome.get('ok')).toBeUndefined();
    client.close();
  });
});
