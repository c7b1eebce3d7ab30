/** Tests of how a link to a node handles requests while its connections open and close. */
import { expect, it } from 'vitest';
import { NodeLink } from '../../../../src/services/requests/nodeLink.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import type { Link, LinkEvents, Wire } from '../../../../src/platform/wire.ts';

it('a link uses a new connection after one that closed before its first request was sent', async () => {
  const framesPerConnection: number[] = [];
  /** The first connection closes as soon as it has received the handshake. */
  const wire: Wire = {
    listen: () => Promise.reject(new Error('this fake network cannot listen')),
    connect: async (_, events: LinkEvents) => {
      const index = framesPerConnection.push(0) - 1;
      const link: Link = {
        remote: 'n1',
        send: () => {
          framesPerConnection[index]! += 1;
          if (index === 0) queueMicrotask(() => events.closed(link));
          return true;
        },
        heardBy: () => undefined,
        close: () => undefined,
      };
      return link;
    },
  };
  const linkOptions = {
    id: 'n1',
    address: { host: 'n1', port: 7 },
    region: 'r',
    wire,
    clock: realClock,
  };
  const link = new NodeLink(linkOptions);
  const request = { group: 1, key: 'k', op: { kind: 'get' } } as const;

  await link.ask(request, 1);
  await link.ask(request, 1);

  expect(framesPerConnection).toEqual([1, 2]);
});

it('a link does not reconnect after it is closed, even if requests continue', async () => {
  let connectCount = 0;
  const pendingCloses: (() => void)[] = [];
  const wire: Wire = {
    listen: () => Promise.reject(new Error('this fake network cannot listen')),
    connect: async (_, events: LinkEvents) => {
      connectCount += 1;
      const link: Link = {
        remote: 'n1',
        send: () => true,
        heardBy: () => undefined,
        close: () => pendingCloses.push(() => events.closed(link)),
      };
      return link;
    },
  };
  const linkOptions = {
    id: 'n1',
    address: { host: 'n1', port: 7 },
    region: 'r',
    wire,
    clock: realClock,
  };
  const link = new NodeLink(linkOptions);
  const request = { group: 1, key: 'k', op: { kind: 'get' } } as const;
  await link.ask(request, 1);

  link.disconnect();
  await expect.poll(() => pendingCloses.length).toBe(1);
  pendingCloses[0]!();
  await link.ask(request, 1);
  expect(connectCount).toBe(2);

  link.close();
  await expect.poll(() => pendingCloses.length).toBe(2);
  pendingCloses[1]!();
  expect(await link.ask(request, 1)).toBe('unsent');
  expect(connectCount).toBe(2);
});
