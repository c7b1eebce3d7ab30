/** Reads the address of a socket from the arguments that Node's functions take. */
import type { Socket } from 'node:net';

export interface SocketAddress {
  /** A name, an IP address, or the path of a Unix socket. */
  readonly host?: string | undefined;
  readonly port?: number | undefined;
}

/** The socket on which TLS was started, or else the socket itself. */
export const transportOf = (socket: Socket): Socket =>
  (Reflect.get(socket, '_parent') as Socket | null) ?? socket;

/** Accepts each form of the arguments of `connect`. Node itself passes them as one array. */
export function addressOf(args: readonly unknown[]): SocketAddress {
  const [first, second] = args.flat();
  if (typeof first === 'string' && Number.isNaN(Number(first))) return { host: first };
  if (typeof first !== 'object' || first === null)
    return { host: typeof second === 'string' ? second : 'localhost', port: Number(first) };
  const { path, host, port } = first as SocketAddress & { path?: string };
  return path ? { host: path } : { host: host ?? 'localhost', port };
}
