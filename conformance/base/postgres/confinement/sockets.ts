/**
 * Watches what this thread writes to its sockets, whichever library does so. A TLS socket inherits
 * these methods, and gets its bytes before they are encrypted.
 */
import { Socket } from 'node:net';
import { captureSite, type CallSite } from '../../runtime/callSites.ts';
import { adapterMark } from '../pgCalls.ts';
import { ClientMessages } from './clientMessages.ts';
import { wrap, type Address, type Interceptor } from './use.ts';

/** The host that a child process is given while there is no scratch database. No such folder exists. */
export const absentHost = '/bisim-has-no-scratch-database';

interface Opening extends Address {
  readonly site: CallSite;
}

/** The socket on which TLS was started, or else the socket itself. */
const transportOf = (socket: Socket): Socket =>
  (Reflect.get(socket, '_parent') as Socket | null) ?? socket;

/** Accepts each form of the arguments of `connect`. Node itself passes them as one array. */
function addressOf(args: readonly unknown[]): Address {
  const [first, second] = args.flat();
  if (typeof first === 'string' && Number.isNaN(Number(first))) return { host: first };
  if (typeof first !== 'object' || first === null)
    return { host: typeof second === 'string' ? second : 'localhost', port: Number(first) };
  const { path, host, port } = first as Address & { path?: string };
  return path ? { host: path } : { host: host ?? 'localhost', port };
}

function bytesOf([chunk, encoding]: readonly unknown[]): Uint8Array | undefined {
  if (typeof chunk === 'string')
    return Buffer.from(chunk, typeof encoding === 'string' ? (encoding as BufferEncoding) : 'utf8');
  return ArrayBuffer.isView(chunk) ? (chunk as Uint8Array) : undefined;
}

export function interceptSockets(intercept: Interceptor): void {
  const openings = new WeakMap<Socket, Opening>();
  const readers = new WeakMap<Socket, ClientMessages>();
  const stopped = new WeakSet<Socket>();

  function isAllowed(socket: Socket, text: string | undefined, database?: string): boolean {
    const opening = openings.get(transportOf(socket));
    const { host, port } = opening ?? { host: socket.remoteAddress, port: socket.remotePort };
    const address = (): Address => ({ host, port, database });
    const refusal = intercept({ address, text, socket, site: opening?.site });
    if (refusal === undefined) return true;
    stopped.add(socket);
    socket.unref();
    socket.on('error', () => undefined);
    refusal.catch((error: unknown) => socket.destroy(error as Error));
    return false;
  }

  function mayWrite(socket: Socket, args: readonly unknown[]): boolean {
    if (stopped.has(socket)) return false;
    const known = readers.get(socket);
    if (known?.isForeign === true || adapterMark in transportOf(socket)) return true;
    const bytes = bytesOf(args);
    if (bytes === undefined) return true;
    const isJoined = (): boolean => !openings.has(transportOf(socket)) && socket.bytesWritten > 0;
    const reader = known ?? new ClientMessages(isJoined());
    readers.set(socket, reader);
    return reader.read(bytes).every(({ text }) => isAllowed(socket, text, reader.database));
  }

  wrap<Socket>(Socket.prototype, 'connect', (original) => {
    return function connect(...args) {
      const address = addressOf(args);
      openings.set(this, { ...address, site: captureSite(connect) });
      // A socket may be opened again.
      readers.delete(this);
      stopped.delete(this);
      const isAbsent = String(address.host).includes(absentHost.slice(1));
      return isAbsent && !isAllowed(this, '') ? this : original.apply(this, args);
    };
  });
  wrap<Socket>(Socket.prototype, 'write', (original) => {
    return function (...args) {
      return mayWrite(this, args) ? original.apply(this, args) : true;
    };
  });
  wrap<Socket>(Socket.prototype, 'end', (original) => {
    return function (...args) {
      const callbacks = args.filter((each) => typeof each === 'function');
      return original.apply(this, mayWrite(this, args) ? args : callbacks);
    };
  });
}
