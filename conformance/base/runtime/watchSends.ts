/**
 * Watches what this thread sends over TCP, TLS, HTTP/2, UDP and Unix sockets, whichever library does
 * so. A reply on a socket that the thread has accepted, and the standard streams, are not sends.
 */
import { ChildProcess } from 'node:child_process';
import dgram from 'node:dgram';
import http2 from 'node:http2';
import { syncBuiltinESMExports } from 'node:module';
import net, { type AddressInfo } from 'node:net';
import { captureSite, type CallSite } from './callSites.ts';
import { addressOf, transportOf, type SocketAddress } from './socketAddress.ts';
import { wrapMethod } from './wrapMethod.ts';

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

type Callback = (error?: Error) => void;

/**
 * The last messages of PostgreSQL, MySQL and Redis hold no data. A client that ends sends them even on
 * connections that no call has used.
 */
const farewells = ['X\0\0\0\x04', '\x01\0\0\0\x01', '*1\r\n$4\r\nquit\r\n', '*1\r\n$4\r\nQUIT\r\n'];
const farewellLengthMax = Math.max(...farewells.map(({ length }) => length));

const isFarewell = (chunk: Buffer | string): boolean =>
  chunk.length <= farewellLengthMax && farewells.includes(String(chunk));

/** Where each socket leads. */
const openings = new WeakMap<object, Send>();

const ignore = (): void => undefined;

/** Lasts as long as the thread. */
export function watchSends(watcher: SendWatcher): void {
  watchStreams(watcher);
  watchHttp2(watcher);
  watchDatagrams(watcher);
  syncBuiltinESMExports();
}

/** Reports each message to a child process, and each write to one of its pipes, as the first of `sends`. */
export function watchChild(watcher: SendWatcher, child: object, [first]: readonly Send[]): void {
  if (!(child instanceof ChildProcess) || first === undefined) return;
  const send = { ...first, socket: child };
  for (const pipe of child.stdio ?? []) if (pipe) openings.set(pipe, send);
  if (child.connected) judgeCalls(watcher, child, 'send', send);
}

function judgeCalls(watcher: SendWatcher, sender: object, method: string, send: Send): void {
  wrapMethod(sender, method, (_, args, proceed) => {
    const error = watcher.judge(send);
    if (error !== undefined) throw error;
    return proceed(...args);
  });
}

function watchStreams(watcher: SendWatcher): void {
  const sendOf = (socket: net.Socket): Send | undefined => {
    const transport = transportOf(socket);
    const opening = openings.get(transport);
    if (opening !== undefined || Reflect.get(transport, 'server')) return opening;
    // A preloaded module may have connected before the watch began.
    const { remoteAddress: host, remotePort: port } = transport;
    return port === undefined ? undefined : { host, port, socket: transport };
  };
  wrapMethod(net.Socket.prototype, 'connect', (socket, args, proceed) => {
    const send = { ...addressOf(args), socket, site: captureSite(captureSite) };
    openings.set(socket, send);
    const error = watcher.judge({ ...send, isOpening: true });
    if (error === undefined) return proceed(...args);
    process.nextTick(() => socket.destroy(error));
    return socket.on('error', ignore);
  });
  for (const name of ['_write', '_writev'])
    wrapMethod(net.Socket.prototype, name, (socket, args, proceed) => {
      if (isFarewell(args[0] as Buffer | string)) return proceed(...args);
      const send = sendOf(socket);
      const error = send && watcher.judge(send);
      if (error === undefined) return proceed(...args);
      socket.on('error', ignore);
      return (args.at(-1) as Callback)(error);
    });
  wrapMethod(net.Server.prototype, 'listen', (server, args, proceed) => {
    server.prependOnceListener('listening', () => noteServer(watcher, server, server.address()!));
    return proceed(...args);
  });
}

/** A session writes to its socket in native code. */
function watchHttp2(watcher: SendWatcher): void {
  wrapMethod(http2, 'connect', (_, [authority, ...rest], connect) => {
    const session = connect(authority, ...rest) as http2.ClientHttp2Session;
    const { hostname: host, port, protocol } = new URL(authority as string);
    const send = { host, port: Number(port || (protocol === 'http:' ? 80 : 443)), socket: session };
    // An error also reaches the session through its socket.
    watcher.judge({ ...send, isOpening: true });
    judgeCalls(watcher, session, 'request', send);
    return session;
  });
}

function watchDatagrams(watcher: SendWatcher): void {
  const peers = new WeakMap<dgram.Socket, SocketAddress>();
  wrapMethod(dgram.Socket.prototype, 'connect', (socket, args, proceed) => {
    peers.set(socket, addressOf(args));
    return proceed(...args);
  });
  wrapMethod(dgram.Socket.prototype, 'send', (socket, args, proceed) => {
    const operands = args.filter((each) => typeof each !== 'function');
    // An offset and a length may come between the message and the port.
    const address = peers.get(socket) ?? addressOf(operands.slice(operands.length > 3 ? 3 : 1));
    const error = watcher.judge({ ...address, socket });
    if (error === undefined) return proceed(...args);
    if (operands.length < args.length) process.nextTick(args.at(-1) as Callback, error);
    return undefined;
  });
  wrapMethod(dgram.Socket.prototype, 'bind', (socket, args, proceed) => {
    socket.prependOnceListener('listening', () => noteServer(watcher, socket, socket.address()));
    return proceed(...args);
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
