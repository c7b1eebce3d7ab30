/** Tests of how a link to a node handles requests while its connections open and close. */
import { expect, it } from 'vitest';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import { realClock } from '../../../src/world/clock.ts';
import type { Link, LinkEvents, Wire } from '../../../src/world/wire.ts';

it('uses a new connection after one that closed before its first request was sent', async () => {
  const sent: number[] = [];
  /** The first connection closes as soon as it has received the handshake. */
  const wire: Wire = {
    listen: () => Promise.reject(new Error('this fake network cannot listen')),
    connect: async (_, events: LinkEvents) => {
      const place = sent.push(0) - 1;
      const link: Link = {
        remote: 'n1',
        send: () => {
          sent[place]! += 1;
          if (place === 0) queueMicrotask(() => events.closed(link));
          return true;
        },
        heardBy: () => undefined,
        close: () => undefined,
      };
      return link;
    },
  };
  const about = { id: 'n1', address: { host: 'n1', port: 7 }, region: 'r', wire, clock: realClock };
  const link = new NodeLink(about);
  const question = { group: 1, key: 'k', op: { kind: 'get' } } as const;

  await link.ask(question, 1);
  await link.ask(question, 1);

  expect(sent).toEqual([1, 2]);
});

it('does not reconnect after it is closed, even if requests continue', async () => {
  let dials = 0;
  const ends: (() => void)[] = [];
  const wire: Wire = {
    listen: () => Promise.reject(new Error('this fake network cannot listen')),
    connect: async (_, events: LinkEvents) => {
      dials += 1;
      const link: Link = {
        remote: 'n1',
        send: () => true,
        heardBy: () => undefined,
        close: () => ends.push(() => events.closed(link)),
      };
      return link;
    },
  };
  const about = { id: 'n1', address: { host: 'n1', port: 7 }, region: 'r', wire, clock: realClock };
  const link = new NodeLink(about);
  const question = { group: 1, key: 'k', op: { kind: 'get' } } as const;
  await link.ask(question, 1);

  link.hangUp();
  await expect.poll(() => ends.length).toBe(1);
  ends[0]!();
  await link.ask(question, 1);
  expect(dials).toBe(2);

  link.close();
  await expect.poll(() => ends.length).toBe(2);
  ends[1]!();
  expect(await link.ask(question, 1)).toBe('unsent');
  expect(dials).toBe(2);
});
