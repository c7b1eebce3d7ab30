/**
 * Responses of the metadata service name no table, so a router matches them to its lookups only by
 * their order on a link.
 */
import { expect, it, vi } from 'vitest';
import { SimulatedClock } from '../../../../bench/lessons/simulatedClock.ts';
import { Router } from '../../../../src/services/router/router.ts';
import type { Link, Wire } from '../../../../src/platform/wire.ts';
import { table, fullRange } from './metadataCluster.ts';

it('keeps the link with outstanding lookups when a slow dial yields a second link', async () => {
  const clock = new SimulatedClock();
  const pendingConnects: ((link: Link) => void)[] = [];
  const wire = {
    connect: () => new Promise((resolve) => pendingConnects.push(resolve)),
  } as unknown as Wire;
  const router = new Router({ instances: [{ host: 'm1', port: 1 }], region: 'r', wire, clock });
  const lookUpAndWait = (ms: number): Promise<void> => (
    router.ask(table, 'a', fullRange),
    clock.advance(ms)
  );
  await lookUpAndWait(600);
  await lookUpAndWait(50);
  const links = pendingConnects.map(() => ({ send: vi.fn(() => true), close: vi.fn() }));
  for (const [i, link] of links.entries()) {
    pendingConnects[i]!(link as unknown as Link);
    await clock.advance(1);
    await lookUpAndWait(50);
  }
  expect(links.map(({ send }) => send.mock.calls.length)).toEqual([3, 0]);
  expect(links[1]!.close).toHaveBeenCalled();
});
