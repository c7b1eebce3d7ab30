/**
 * Watches what this thread sends over TCP, TLS, HTTP/2, UDP and Unix sockets, whichever library does
 * so. A reply on a socket that the thread has accepted, and the standard streams, are not sends.
 */
import dgram from 'node:dgram';
import http2 from 'node:http2';
import { syncBuiltinESMExports } from 'node:module';
import net, { type AddressInfo } from 'node:net';
import { captureSite, type CallSite } from './callSites.ts';
import { addressOf, transportOf, type SocketAddress } from './socketAddress.ts';

export interface Send extends SocketAddress {
  /** It only opens a connection. */
  readonly isOpening?: boolean;
  readonly socket?: object;
  /** Where the connection was opened. */
  readonly site?: CallSite;
}

export interface SendWatcher {
  /** An error stops the send, and is given to the code. */
  judge(send: Send): Error | undefined;
  /** A server of this thread has begun to listen. */
  onListening(address: SocketAddress, server: NodeJS.EventEmitter): void;
}

type Method<This> = (this: This, ...args: unknown[]) => unknown;
type Callback = (error?: Error) => void;

function wrap<This extends object>(
  holder: This,
  name: string,
  wrapper: (self: This, args: unknown[], proceed: () => unknown) => unknown,
): void {
  const original = Reflect.get(holder, name) as Method<This>;
  function wrapped(this: This, ...args: unknown[]): unknown {
    return wrapper(this, args, () => original.apply(this, args));
  }
  // This keeps the form for `promisify`.
  Reflect.set(holder, name, Object.setPrototypeOf(wrapped, original));
}

/** PostgreSQL's Terminate holds no data. A pool that ends sends it even on connections that no call has used. */
const terminate = Buffer.from('X\0\0\0\x04');

const ignore = (): void => undefined;

/** Lasts as long as the thread. */
export function watchSends(watcher: SendWatcher): void {
  watchStreams(watcher);
  watchHttp2(watcher);
  watchDatagrams(watcher);
  syncBuiltinESMExports();
}

function watchStreams(watcher: SendWatcher): void {
  const openings = new WeakMap<net.Socket, Send>();
  const sendOf = (socket: net.Socket): Send | undefined => {
    const transport = transportOf(socket);
    const opening = openings.get(transport);
    if (opening !== undefined || Reflect.get(transport, 'server')) return opening;
    // A preloaded module may have connected before the watch began.
    const { remoteAddress: host, remotePort: port } = transport;
    return port === undefined ? undefined : { host, port, socket: transport };
  };
  wrap(net.Socket.prototype, 'connect', (socket, args, proceed) => {
    const send = { ...addressOf(args), socket, site: captureSite(captureSite) };
    openings.set(socket, send);
    const error = watcher.judge({ ...send, isOpening: true });
    if (error === undefined) return proceed();
    process.nextTick(() => socket.destroy(error));
    return socket.on('error', ignore);
  });
  for (const name of ['_write', '_writev'])
    wrap(net.Socket.prototype, name, (socket, args, proceed) => {
      if (args[0] instanceof Buffer && terminate.equals(args[0])) return proceed();
      const send = sendOf(socket);
      const error = send && watcher.judge(send);
      if (error === undefined) return proceed();
      socket.on('error', ignore);
      return (args.at(-1) as Callback)(error);
    });
  wrap(net.Server.prototype, 'listen', (server, _args, proceed) => {
    server.prependOnceListener('listening', () => noteServer(watcher, server, server.address()!));
    return proceed();
  });
}

/** A session writes to its socket in native code. */
function watchHttp2(watcher: SendWatcher): void {
  wrap(http2, 'connect', (_, [authority], connect) => {
    const session = connect() as http2.ClientHttp2Session;
    const { hostname: host, port, protocol } = new URL(authority as string);
    const send = { host, port: Number(port || (protocol === 'http:' ? 80 : 443)), socket: session };
    // An error also reaches the session through its socket.
    watcher.judge({ ...send, isOpening: true });
    wrap(session, 'request', (_session, _args, proceed) => {
      const error = watcher.judge(send);
      if (error !== undefined) throw error;
      return proceed();
    });
    return session;
  });
}

function watchDatagrams(watcher: SendWatcher): void {
  const peers = new WeakMap<dgram.Socket, SocketAddress>();
  wrap(dgram.Socket.prototype, 'connect', (socket, args, proceed) => {
    peers.set(socket, addressOf(args));
    return proceed();
  });
  wrap(dgram.Socket.prototype, 'send', (socket, args, proceed) => {
    const operands = args.filter((each) => typeof each !== 'function');
    // An offset and a length may come between the message and the port.
    const address = peers.get(socket) ?? addressOf(operands.slice(operands.length > 3 ? 3 : 1));
    const error = watcher.judge({ ...address, socket });
    if (error === undefined) return proceed();
    if (operands.length < args.length) process.nextTick(args.at(-1) as Callback, error);
    return undefined;
  });
  wrap(dgram.Socket.prototype, 'bind', (socket, _args, proceed) => {
    socket.prependOnceListener('listening', () => noteServer(watcher, socket, socket.address()));
    return proceed();
  });
}

function noteServer(
  watcher: SendWatcher,
  server: NodeJS.EventEmitter,
  bound: AddressInfo | string,
): void {
  const address =
    typeof bound === 'string' ? { host: bound } : { host: bound.address, port: bound.port };
  watcher.onListening(address, server);
}
