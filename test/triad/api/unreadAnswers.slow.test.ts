/**
 * Tests which connections are closed because the client does not read its responses. The sockets
 * are fakes; slowClients.slow.test.ts uses real ones.
 */
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { expect, it } from 'vitest';
import { PendingResponses } from '../../../src/api/http/pendingResponses.ts';
import { realClock } from '../../../src/platform/clock.ts';

const megabyte = 1 << 20;

function setUp() {
  const time = { nowMs: 0, runStallCheck: (): void => undefined };
  const every = (_: number, callback: () => void) => {
    time.runStallCheck = callback;
    return { cancel: () => undefined };
  };
  const clock = { ...realClock, nowMs: () => time.nowMs, every };
  const limits = { stallTimeoutMs: 60_000, bytesMax: 2 * megabyte, gracePeriodMs: 1_000 };
  const pendingResponses = new PendingResponses({ clock, ...limits });
  pendingResponses.start();
  const sockets = [0, 1, 2].map(() => {
    const socket = Object.assign(new Writable({ write: () => undefined }), { bytesWritten: 1 });
    pendingResponses.watch(socket as unknown as Socket);
    return socket as unknown as Socket;
  });
  return {
    time,
    pendingResponses,
    sockets,
    closedStates: () => sockets.map(({ destroyed }) => destroyed),
  };
}

it('closes a stalled connection, but not one that is idle or making progress', () => {
  const { time, sockets, closedStates } = setUp();
  for (const socket of sockets.slice(1)) socket.write('a');
  time.runStallCheck();
  Object.assign(sockets[1]!, { bytesWritten: 2 });
  time.runStallCheck();
  expect(closedStates()).toEqual([false, false, true]);
});

it('evicts the oldest unread response after its grace period, and ignores responses that were read', () => {
  const { time, pendingResponses, sockets, closedStates } = setUp();
  // `track` returns a function to call once the client has read the response.
  pendingResponses.track(sockets[0]!, megabyte)!();
  pendingResponses.track(sockets[1]!, 2 * megabyte);
  pendingResponses.track(sockets[2]!, megabyte);
  expect(closedStates()).toEqual([false, false, false]);
  time.nowMs += 1_000;
  pendingResponses.track(sockets[0]!, megabyte);
  expect(closedStates()).toEqual([false, true, false]);
});
