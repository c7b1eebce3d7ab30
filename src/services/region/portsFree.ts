/**
 * Checks that a process's listen addresses are free before the process changes anything. If a port
 * is taken after this check, the later listen call fails instead.
 */
import { createServer } from 'node:net';
import type { Address } from '../../world/wire.ts';

/** Another process is already listening on the address. */
export class PortInUse extends Error {
  override readonly name = 'PortInUse';
}

export interface Wanted {
  /** The process that needs the address, for the error message. */
  readonly whose: string;
  readonly address: Address;
}

/** Throws `PortInUse`, with `next` in the message to tell the user what to do. */
export async function portsFree(wanted: readonly Wanted[], next: string): Promise<void> {
  for (const { whose, address } of wanted) {
    const { host, port } = address;
    await probe(address).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRINUSE') throw error;
      throw new PortInUse(`${host}:${port}, needed by ${whose}, is in use. ${next}`);
    });
  }
}

export const endpointFree = (address: Address): Promise<void> =>
  portsFree(
    [{ whose: 'the endpoint', address }],
    'Stop the process that uses the port, or choose another with --port.',
  );

function probe({ host, port }: Address): Promise<void> {
  return new Promise((done, failed) => {
    const server = createServer().once('error', failed);
    server.listen(port, host, () => server.close(() => done()));
  });
}
