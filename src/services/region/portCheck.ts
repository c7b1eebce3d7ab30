/**
 * Checks that a process's listen addresses are free before the process changes anything. If a port
 * is taken after this check, the later listen call fails instead.
 */
import { createServer } from 'node:net';
import type { Address } from '../../platform/wire.ts';

/** Another process is already listening on the address. */
export class PortInUse extends Error {
  override readonly name = 'PortInUse';
}

export interface RequiredAddress {
  /** The process that needs the address, for the error message. */
  readonly owner: string;
  readonly address: Address;
}

/** Throws `PortInUse`, with `hint` in the message to tell the user what to do. */
export async function checkPortsFree(
  required: readonly RequiredAddress[],
  hint: string,
): Promise<void> {
  for (const { owner, address } of required) {
    const { host, port } = address;
    await probe(address).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRINUSE') throw error;
      throw new PortInUse(`${host}:${port}, needed by ${owner}, is in use. ${hint}`);
    });
  }
}

export const checkEndpointPortFree = (address: Address): Promise<void> =>
  checkPortsFree(
    [{ owner: 'the endpoint', address }],
    'Stop the process that uses the port, or choose another with --port.',
  );

function probe({ host, port }: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', reject);
    server.listen(port, host, () => server.close(() => resolve()));
  });
}
