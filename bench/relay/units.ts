/** What the processes of bench/relay.ts say to each other: on each connection units of one length. */
import type { Socket } from 'node:net';

export const valueBytes = 1_024;

export type Ports = Readonly<Record<'put' | 'get' | 'follow', number>>;

/** Tells how many have become whole. */
export function eachUnit(socket: Socket, unitBytes: number, take: (count: number) => void): void {
  let bytes = 0;
  socket.on('data', ({ length }: Buffer) => {
    const count = Math.floor((bytes + length) / unitBytes);
    bytes = (bytes + length) % unitBytes;
    if (count > 0) take(count);
  });
  // The processes end in any order.
  socket.on('error', () => undefined);
}
