/** The protocol of bench/relay.ts: each connection carries messages ("units") of a fixed length. */
import type { Socket } from 'node:net';

export const valueBytes = 1_024;

export type Ports = Readonly<Record<'put' | 'get' | 'follow', number>>;

/** Calls back with the number of units that each chunk completes. */
export function readUnits(
  socket: Socket,
  unitBytes: number,
  onUnits: (count: number) => void,
): void {
  let bytes = 0;
  socket.on('data', ({ length }: Buffer) => {
    const count = Math.floor((bytes + length) / unitBytes);
    bytes = (bytes + length) % unitBytes;
    if (count > 0) onUnits(count);
  });
  // The processes exit in any order, so connection errors are expected.
  socket.on('error', () => undefined);
}
