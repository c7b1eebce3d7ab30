/**
 * A minimal HTTP/1.1 connection pool, cheap enough that benchmarks measure the endpoint and not the
 * client. Each connection has one request in flight, and further requests wait in a queue.
 */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Endpoint } from './signed.ts';

interface HttpResponse {
  readonly status: number;
  readonly body: Buffer;
}

interface PendingRequest {
  readonly request: Buffer;
  readonly resolve: (response: HttpResponse) => void;
  readonly reject: (error: Error) => void;
}

const headerTerminator = Buffer.from('\r\n\r\n');

/** Returns undefined if the response is still incomplete. */
function parseResponse(bytes: Buffer): HttpResponse | undefined {
  const end = bytes.indexOf(headerTerminator);
  if (end < 0) return undefined;
  const head = bytes.toString('latin1', 0, end);
  const length = Number(/\r\ncontent-length: *(\d+)/i.exec(head)?.[1]);
  if (Number.isNaN(length)) throw new Error(`the response has no content-length: ${head}`);
  const bodyStart = end + headerTerminator.length;
  if (bytes.length < bodyStart + length) return undefined;
  const status = Number(head.slice('HTTP/1.1 '.length, 'HTTP/1.1 200'.length));
  return { status, body: bytes.subarray(bodyStart, bodyStart + length) };
}

export class ConnectionPool {
  readonly #sockets: Socket[];
  readonly #free: Socket[] = [];
  readonly #inFlight = new Map<Socket, PendingRequest>();
  readonly #queue: PendingRequest[] = [];

  constructor({ host, port }: Endpoint, count: number) {
    this.#sockets = Array.from({ length: count }, () => connect(port, host));
    for (const socket of this.#sockets) this.#listen(socket);
  }

  #listen(socket: Socket): void {
    let bytes: Buffer = Buffer.alloc(0);
    socket.setNoDelay();
    socket.once('connect', () => this.#release(socket));
    socket.on('data', (chunk: Buffer) => {
      bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
      const response = parseResponse(bytes);
      if (response === undefined) return;
      bytes = Buffer.alloc(0);
      const finished = this.#inFlight.get(socket);
      this.#inFlight.delete(socket);
      this.#release(socket);
      finished?.resolve(response);
    });
    const onLost = (): void =>
      this.#inFlight.get(socket)?.reject(new Error('a connection was lost'));
    socket.on('error', onLost).on('close', onLost);
  }

  #release(socket: Socket): void {
    const pending = this.#queue.shift();
    if (pending === undefined) this.#free.push(socket);
    else this.#send(socket, pending);
  }

  #send(socket: Socket, pending: PendingRequest): void {
    this.#inFlight.set(socket, pending);
    socket.write(pending.request);
  }

  request(request: Buffer): Promise<HttpResponse> {
    return new Promise((resolve, reject) => {
      const pending = { request, resolve, reject };
      // Uses the connections in rotation, because an endpoint closes idle ones.
      const socket = this.#free.shift();
      if (socket === undefined) this.#queue.push(pending);
      else this.#send(socket, pending);
    });
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
