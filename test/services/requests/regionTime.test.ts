/** The time of day by the machines of a region, as their side doors tell it. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { dateAt } from '../../../src/services/region/fetchPage.ts';
import { regionTime } from '../../../src/services/requests/regionTime.ts';
import type { RegionTimeOptions } from '../../../src/services/requests/regionTime.ts';
import { realClock } from '../../../src/world/clock.ts';

/** Of a control plane and three nodes; undefined: that one is away. */
function regionOf(datesMs: (number | undefined)[], own?: RegionTimeOptions['own']) {
  const here = { nowMs: 0 };
  const nodes = [1, 2, 3].map((port) => ({ http: { port } }));
  const regionMs = regionTime({
    region: { control: { port: 0 }, nodes } as unknown as RegionTimeOptions['region'],
    own,
    clock: { ...realClock, nowMs: () => here.nowMs },
    dateOf: async ({ port }) => datesMs[port] ?? Promise.reject(new Error('away')),
  });
  return { here, regionMs };
}

it.each([
  ['half are ahead', [9e6, 5_000, 9e6, 5_000]],
  ['one is behind', [0, 5_000, 5_000, 5_000]],
  ['one alone answers', [undefined, undefined, 5_000, undefined]],
])('is right where %s, and goes on', async (_, datesMs) => {
  const { here, regionMs } = regionOf(datesMs);
  expect(await regionMs()).toBe(5_000);
  here.nowMs += 2_000;
  expect(await regionMs()).toBe(7_000);
});

it('is not known until somebody answers', async () => {
  const datesMs: number[] = [];
  const { here, regionMs } = regionOf(datesMs);
  await expect(regionMs()).rejects.toThrow('HTTP addresses');
  datesMs.push(5_000);
  here.nowMs += 60_000;
  expect(await regionMs()).toBe(5_000);
});

it('is not told by who asks', async () => {
  const { regionMs } = regionOf([9e6], { port: 0 } as RegionTimeOptions['own']);
  await expect(regionMs()).rejects.toThrow('HTTP addresses');
});

it('is told by a process that is not well, too', async () => {
  const date = new Date(Date.UTC(2030, 0, 2));
  const server = createServer((_, response) =>
    response.writeHead(503, { date: date.toUTCString(), connection: 'close' }).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  expect(await dateAt({ host: '127.0.0.1', port }, {})).toBe(date.getTime());
  server.close();
});
