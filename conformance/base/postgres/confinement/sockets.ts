/**
 * Watches what this thread writes to its sockets, whichever library does so. A TLS socket inherits
 * these methods, and gets its bytes before they are encrypted.
 */
import { Socket } from 'node:net';
import { captureSite, type CallSite } from '../../runtime/callSites.ts';
import { addressOf, transportOf } from '../../runtime/socketAddress.ts';
import { wrapMethod } from '../../runtime/wrapMethod.ts';
import { adapterMark, clientAddresses } from '../pgCalls.ts';
import { ClientMessages, type ClientMessage } from './clientMessages.ts';
import type { Address, Answer, Interceptor, Stop } from './use.ts';
import { WireSession } from './wireSession.ts';

/** The host that a child process is given while there is no scratch database. No such folder exists. */
export const absentHost = '/bisim-has-no-scratch-database';

interface Opening extends Address {
  readonly site: CallSite;
}

function bytesOf([chunk, encoding]: readonly unknown[]): Uint8Array | undefined {
  if (typeof chunk === 'string')
    return Buffer.from(chunk, typeof encoding === 'string' ? (encoding as BufferEncoding) : 'utf8');
  return ArrayBuffer.isView(chunk) ? (chunk as Uint8Array) : undefined;
}

const callbacksIn = (args: readonly unknown[]): unknown[] =>
  args.filter((each) => typeof each === 'function');

/** A socket delivers through `push`, unless it has the option `onread`, whose callback Node keeps under a symbol. */
function filterReplies(socket: Socket, filter: (chunk: Buffer) => Buffer): () => void {
  const key = Object.getOwnPropertySymbols(socket).find((each) => each.description === 'kBufferCb');
  if (key === undefined || typeof Reflect.get(socket, key) !== 'function') {
    return wrapMethod(socket, 'push', (_, [chunk], push) =>
      push(Buffer.isBuffer(chunk) ? filter(chunk) : chunk),
    );
  }
  return wrapMethod(socket, key, (_, args, deliver) => {
    const [count, buffer] = args as [number, Uint8Array];
    const bytes = filter(Buffer.from(buffer.subarray(0, count)));
    let wantsMore: unknown;
    for (let offset = 0; offset < bytes.length; offset += buffer.length)
      wantsMore = deliver(bytes.copy(buffer, 0, offset), buffer);
    return wantsMore;
  });
}

/** One connection, from the first bytes that are seen of it. */
class WatchedSocket {
  readonly #reader: ClientMessages;
  #unfilterReplies: (() => void) | undefined;
  #session: WireSession | undefined;
  #isStopped = false;
  readonly #socket: Socket;
  readonly #opening: Opening | undefined;
  readonly #intercept: Interceptor;

  constructor(socket: Socket, opening: Opening | undefined, intercept: Interceptor) {
    this.#socket = socket;
    this.#opening = opening;
    this.#intercept = intercept;
    this.#reader = new ClientMessages(opening === undefined && socket.bytesWritten > 0);
  }

  /** Returns the arguments with which `write` or `end` continues, or undefined if nothing may be sent. */
  filterWrite(args: unknown[]): unknown[] | undefined {
    if (this.#isStopped) return undefined;
    const bytes = this.#reader.isForeign ? undefined : bytesOf(args);
    if (bytes === undefined) return args;
    // Until a connection is known to be PostgreSQL's, even a part of a message is sent at once.
    const sentCount = this.#reader.isOpen ? 0 : this.#reader.pendingCount;
    const parts: Buffer[] = [];
    for (const message of this.#reader.read(bytes)) {
      this.#beginSession(message);
      const answer = this.#ask(message);
      if (answer?.refusal !== undefined) return void this.stop(answer);
      parts.push(this.#session?.send(message, answer) ?? message.bytes);
    }
    if (!this.#reader.isOpen) return args;
    return [Buffer.concat(parts).subarray(sentCount), ...callbacksIn(args)];
  }

  stop({ refusal }: Stop): void {
    this.#isStopped = true;
    this.#socket.unref();
    this.#socket.on('error', () => undefined);
    refusal.catch((error: unknown) => this.#socket.destroy(error as Error));
  }

  /** Stops filtering the replies. */
  release(): void {
    this.#unfilterReplies?.();
  }

  #ask({ type, text }: ClientMessage): Answer {
    if (text === undefined && type !== 'opening' && type !== 'encryption') return undefined;
    const socket = this.#socket;
    const opening = this.#opening;
    const address = (): Address => {
      const peer: Address = { host: socket.remoteAddress, port: socket.remotePort };
      const { host, port, database } = opening ?? clientAddresses.get(socket) ?? peer;
      return { host, port, database: this.#reader.database ?? database };
    };
    const isOpaque = this.#session?.isLost !== false || type === 'F';
    return this.#intercept({ address, text, socket, site: opening?.site, isOpaque });
  }

  #beginSession({ type }: ClientMessage): void {
    if (type === 'encryption' || this.#session !== undefined) return;
    const session = new WireSession(type === 'opening' || type === 'p');
    this.#session = session;
    this.#unfilterReplies = filterReplies(this.#socket, (chunk) => {
      if (this.#isStopped) return Buffer.alloc(0);
      const received = session.receive(chunk);
      if ('refused' in received) {
        this.stop(received.refused.onWrite());
        return Buffer.alloc(0);
      }
      return received.bytes;
    });
  }
}

export function interceptSockets(intercept: Interceptor): void {
  const openings = new WeakMap<Socket, Opening>();
  const watches = new WeakMap<Socket, WatchedSocket>();

  function watchOf(socket: Socket): WatchedSocket {
    return watches.getOrInsertComputed(
      socket,
      () => new WatchedSocket(socket, openings.get(transportOf(socket)), intercept),
    );
  }

  const filterWrite = (socket: Socket, args: unknown[]): unknown[] | undefined =>
    adapterMark in transportOf(socket) ? args : watchOf(socket).filterWrite(args);

  wrapMethod(Socket.prototype, 'connect', (socket, args, connect) => {
    const address = addressOf(args);
    const site = captureSite(captureSite);
    openings.set(socket, { ...address, site });
    // A socket may be opened again.
    watches.get(socket)?.release();
    watches.delete(socket);
    const isAbsent = String(address.host).includes(absentHost.slice(1));
    const use = { address: () => address, text: '', socket, site, isOpaque: true };
    const answer = isAbsent ? intercept(use) : undefined;
    if (answer?.refusal === undefined) return connect(...args);
    watchOf(socket).stop(answer);
    return socket;
  });
  wrapMethod(Socket.prototype, 'write', (socket, args, write) => {
    const allowed = filterWrite(socket, args);
    return allowed === undefined ? true : write(...allowed);
  });
  wrapMethod(Socket.prototype, 'end', (socket, args, end) =>
    end(...(filterWrite(socket, args) ?? callbacksIn(args))),
  );
}
