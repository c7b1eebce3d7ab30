/** Tests of the region's wall-clock time, which its machines report at their HTTP addresses. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { fetchServerTime } from '../../../../src/services/region/fetchPage.ts';
import { createRegionClock } from '../../../../src/services/requests/regionTime.ts';
import type { RegionTimeOptions } from '../../../../src/services/requests/regionTime.ts';
import { realClock } from '../../../../src/platform/clock.ts';

/**
 * `datesMs` holds the times of a control plane and three nodes. Undefined means that the machine is
 * unreachable.
 */
function createRegionTime(datesMs: (number | undefined)[], ownAddress?: RegionTimeOptions['own']) {
  const local = { nowMs: 0 };
  const nodes = [1, 2, 3].map((port) => ({ http: { port } }));
  const regionMs = createRegionClock({
    region: { control: { port: 0 }, nodes } as unknown as RegionTimeOptions['region'],
    own: ownAddress,
    clock: { ...realClock, nowMs: () => local.nowMs },
    fetchTime: async ({ port }) => datesMs[port] ?? Promise.reject(new Error('away')),
  });
  return { local, regionMs };
}

it.each([
  ['half of the clocks are ahead', [9e6, 5_000, 9e6, 5_000]],
  ['one clock is behind', [0, 5_000, 5_000, 5_000]],
  ['only one machine responds', [undefined, undefined, 5_000, undefined]],
])('the region time is correct when %s, and advances with the local clock', async (_, datesMs) => {
  const { local, regionMs } = createRegionTime(datesMs);
  expect(await regionMs()).toBe(5_000);
  local.nowMs += 2_000;
  expect(await regionMs()).toBe(7_000);
});

it('the region time is unknown until a machine responds', async () => {
  const datesMs: number[] = [];
  const { local, regionMs } = createRegionTime(datesMs);
  await expect(regionMs()).rejects.toThrow('HTTP addresses');
  datesMs.push(5_000);
  local.nowMs += 60_000;
  expect(await regionMs()).toBe(5_000);
});

it("the region time ignores the caller's own clock", async () => {
  const { regionMs } = createRegionTime([9e6], { port: 0 } as RegionTimeOptions['own']);
  await expect(regionMs()).rejects.toThrow('HTTP addresses');
});

it('an unhealthy process also reports its time', async () => {
  const date = new Date(Date.UTC(2030, 0, 2));
  const server = createServer((_, response) =>
    response.writeHead(503, { date: date.toUTCString(), connection: 'close' }).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  expect(await fetchServerTime({ host: '127.0.0.1', port }, {})).toBe(date.getTime());
  server.close();
});
