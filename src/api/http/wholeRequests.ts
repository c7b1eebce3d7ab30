/**
 * A faster way in for most requests: one that comes whole, with nothing before or after it, and with such
 * headers as clients send, is read from its bytes and answered with one write. Whatever else comes is
 * given to Node's own server, and its connection with it. What must hold: what is taken here is taken as
 * that server would take it.
 */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';

export interface WholeRequest {
  /** By their names in small letters; none came twice. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface WholeRequestsOptions {
  /** Gives the whole answer, and never rejects. Undefined: it is for the server. */
  readonly take: (request: WholeRequest) => Promise<Buffer> | undefined;
  /** See unreadAnswers.ts. */
  readonly hold?: (socket: Socket, bytes: number) => (() => void) | undefined;
}

const start = 'POST / HTTP/1.1\r\n';
const lineEnd = '\r\n';
const headEnd = lineEnd + lineEnd;
/** Longer ones are for the server to refuse. */
const headBytesMax = 8 << 10;
/** A look at all of them at once costs a fraction of one at each. */
const headerLines = /^(?:[\w-]+:[\t\x20-\x7e]*\r\n)+$/;
/** They ask for more than an answer. */
const unusual = ['transfer-encoding', 'expect', 'upgrade', 'origin', 'trailer'];

/** Undefined: it is none, or not whole, or an unusual one. */
export function wholeRequest(bytes: Buffer): WholeRequest | undefined {
  const end = bytes.indexOf(headEnd);
  if (end < start.length || end > headBytesMax) return undefined;
  const head = bytes.toString('latin1', 0, end + lineEnd.length);
  const lines = head.slice(start.length);
  if (!head.startsWith(start) || !headerLines.test(lines)) return undefined;
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  for (let [at, next] = [0, 0]; at < lines.length; at = next + lineEnd.length) {
    next = lines.indexOf(lineEnd, at);
    const colon = lines.indexOf(':', at);
    const name = lines.slice(at, colon).toLowerCase();
    if (headers[name] !== undefined) return undefined;
    headers[name] = lines.slice(colon + 1, next).trim();
  }
  const { host, connection = 'keep-alive', 'content-length': length = '' } = headers;
  if (host === undefined || connection.toLowerCase() !== 'keep-alive') return undefined;
  if (!/^\d{1,9}$/.test(length) || unusual.some((name) => name in headers)) return undefined;
  const from = end + headEnd.length;
  return bytes.length === from + Number(length)
    ? { headers, body: bytes.subarray(from) }
    : undefined;
}

/** A connection, until it is given to the server. */
class Connection {
  readonly #socket: Socket;
  readonly #server: Server;
  readonly #take: WholeRequestsOptions['take'];
  readonly #hold: WholeRequestsOptions['hold'];
  readonly #give: () => void;
  #isAnswering = false;
  /** What came before the last answer had left. */
  #early: Buffer | undefined;

  constructor(
    socket: Socket,
    { server, take, hold, give }: WholeRequestsOptions & { server: Server; give: () => void },
  ) {
    this.#socket = socket;
    this.#server = server;
    this.#take = take;
    this.#hold = hold;
    this.#give = give;
    socket.setTimeout(server.headersTimeout);
    socket.on('data', this.#hear);
    for (const event of endings) socket.on(event, this.#end);
    socket.on('timeout', this.#idle);
  }

  readonly #end = (): void => void this.#socket.destroy();

  /**
   * Whoever waits for his answer is not: it may take as long as it takes. Of a connection over which
   * nothing has come yet the server decides.
   */
  readonly #idle = (): void => {
    if (this.#isAnswering) return;
    if (this.#socket.bytesRead === 0) this.#leave();
    else this.#end();
  };

  readonly #hear = (bytes: Buffer): void => {
    if (this.#isAnswering) {
      this.#socket.pause();
      this.#early = bytes;
      return;
    }
    const request = wholeRequest(bytes);
    const answer = request && this.#take(request);
    if (answer === undefined) return this.#leave(bytes);
    this.#isAnswering = true;
    answer.then(this.#answered, this.#end);
  };

  readonly #answered = (answer: Buffer): void => {
    const socket = this.#socket;
    if (socket.destroyed) return;
    this.#isAnswering = false;
    const isTaken = socket.write(answer, this.#hold?.(socket, answer.length));
    socket.setTimeout(this.#server.keepAliveTimeout);
    if (this.#early !== undefined) return this.#leave(this.#early);
    // Whoever does not read is not read.
    if (!isTaken) socket.pause().once('drain', () => socket.resume());
  };

  #leave(bytes?: Buffer): void {
    const socket = this.#socket;
    socket.off('data', this.#hear).off('timeout', this.#idle).setTimeout(0);
    for (const event of endings) socket.off(event, this.#end);
    this.#give();
    if (bytes !== undefined) socket.unshift(bytes);
    socket.resume();
  }
}

const endings = ['end', 'error'];

/** From now on the server's connections come here first. Gives what ends those that are still here. */
export function takeWholeRequests(server: Server, o: WholeRequestsOptions): () => void {
  const open = new Set<Socket>();
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    const give = (): void => {
      open.delete(socket);
      for (const listener of listeners) listener.call(server, socket);
    };
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    new Connection(socket, { ...o, server, give });
  });
  return () => {
    for (const socket of open) socket.destroy();
  };
}
