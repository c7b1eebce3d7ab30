/**
 * A minimal HTTP/1.1 connection pool, cheap enough that benchmarks measure the endpoint and not the
 * client. Each connection has one request in flight, and further requests wait in a queue.
 */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Endpoint } from './signed.ts';

interface Answer {
  readonly status: number;
  readonly body: Buffer;
}

interface Waiting {
  readonly request: Buffer;
  readonly done: (answer: Answer) => void;
  readonly failed: (error: Error) => void;
}

const headEnd = Buffer.from('\r\n\r\n');

/** Returns undefined if the response is still incomplete. */
function answerOf(bytes: Buffer): Answer | undefined {
  const end = bytes.indexOf(headEnd);
  if (end < 0) return undefined;
  const head = bytes.toString('latin1', 0, end);
  const length = Number(/\r\ncontent-length: *(\d+)/i.exec(head)?.[1]);
  if (Number.isNaN(length)) throw new Error(`the response has no content-length: ${head}`);
  const from = end + headEnd.length;
  if (bytes.length < from + length) return undefined;
  const status = Number(head.slice('HTTP/1.1 '.length, 'HTTP/1.1 200'.length));
  return { status, body: bytes.subarray(from, from + length) };
}

export class Connections {
  readonly #sockets: Socket[];
  readonly #free: Socket[] = [];
  readonly #asked = new Map<Socket, Waiting>();
  readonly #waiting: Waiting[] = [];

  constructor({ host, port }: Endpoint, count: number) {
    this.#sockets = Array.from({ length: count }, () => connect(port, host));
    for (const socket of this.#sockets) this.#listen(socket);
  }

  #listen(socket: Socket): void {
    let bytes: Buffer = Buffer.alloc(0);
    socket.setNoDelay();
    socket.once('connect', () => this.#next(socket));
    socket.on('data', (chunk) => {
      bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
      const answer = answerOf(bytes);
      if (answer === undefined) return;
      bytes = Buffer.alloc(0);
      const asked = this.#asked.get(socket);
      this.#asked.delete(socket);
      this.#next(socket);
      asked?.done(answer);
    });
    const lost = (): void => this.#asked.get(socket)?.failed(new Error('a connection was lost'));
    socket.on('error', lost).on('close', lost);
  }

  #next(socket: Socket): void {
    const waiting = this.#waiting.shift();
    if (waiting === undefined) this.#free.push(socket);
    else this.#send(socket, waiting);
  }

  #send(socket: Socket, waiting: Waiting): void {
    this.#asked.set(socket, waiting);
    socket.write(waiting.request);
  }

  ask(request: Buffer): Promise<Answer> {
    return new Promise((done, failed) => {
      const waiting = { request, done, failed };
      // Uses the connections in rotation, because an endpoint closes idle ones.
      const socket = this.#free.shift();
      if (socket === undefined) this.#waiting.push(waiting);
      else this.#send(socket, waiting);
    });
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
