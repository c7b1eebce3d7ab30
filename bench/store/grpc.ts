/**
 * Unary gRPC calls over one cleartext HTTP/2 connection. The load generator shares its cores with
 * the servers, so a general-purpose client would lower etcd's figures. Like triad's client, this
 * one sends all requests of an event loop turn in one write.
 *
 * Response headers are not decoded: a unary call that fails ends without a message.
 */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Address } from '../../src/platform/wire.ts';

const types = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, window: 8 };
const flags = { none: 0, endStream: 1, ack: 1, endHeaders: 4 };
const frameHeaderBytes = 9;
const messagePrefixBytes = 5;
const initialWindow = 65_535;
const receiveWindow = 1 << 30;
/** The HPACK index of the newest entry in the dynamic table. */
const newestIndex = 62;

/** A request must fit one frame of 16 KB. */
export const valueBytesMax = 16_000;

interface Call {
  readonly method: string;
  readonly request: Buffer;
  readonly received: Buffer[];
  readonly resolve: (message: Buffer) => void;
  readonly reject: (error: Error) => void;
}

export class GrpcConnection {
  readonly #socket: Socket;
  readonly #queued: Call[] = [];
  readonly #streams = new Map<number, Call>();
  /** The server's HPACK dynamic table, newest first. A few methods never fill it. */
  readonly #indexedValues: string[] = [];
  #output: Buffer[] = [Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')];
  #input: Buffer = Buffer.alloc(0);
  #nextStream = 1;
  #sendWindow = initialWindow;
  #receivedBytes = 0;
  #failure: Error | undefined;

  constructor({ host, port }: Address) {
    this.#socket = connect({ host, port, noDelay: true });
    this.#socket.on('data', (chunk: Buffer) => this.#read(chunk));
    this.#socket.on('error', (error) => this.#fail(error));
    this.#socket.on('close', () => this.#fail(new Error('the gRPC connection was closed')));
    this.#write(types.settings, flags.none, 0, Buffer.alloc(0));
    this.#grantWindow(receiveWindow);
    this.#flush();
  }

  /** Takes and returns an encoded protobuf message. */
  call(method: string, message: Buffer): Promise<Buffer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const request = Buffer.allocUnsafe(messagePrefixBytes + message.length);
    request.writeUInt8(0);
    request.writeUInt32BE(message.length, 1);
    request.set(message, messagePrefixBytes);
    return new Promise((resolve, reject) => {
      this.#queued.push({ method, request, received: [], resolve, reject });
      this.#sendQueued();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #sendQueued(): void {
    while ((this.#queued[0]?.request.length ?? Infinity) <= this.#sendWindow) {
      const call = this.#queued.shift()!;
      const stream = this.#nextStream;
      this.#nextStream += 2;
      this.#sendWindow -= call.request.length;
      this.#streams.set(stream, call);
      this.#write(types.headers, flags.endHeaders, stream, this.#headers(call.method));
      this.#write(types.data, flags.endStream, stream, call.request);
    }
  }

  #headers(method: string): Buffer {
    const [methodPost, schemeHttp] = [0x83, 0x86];
    return Buffer.from([
      methodPost,
      schemeHttp,
      ...this.#header(':path', method),
      ...this.#header(':authority', 'localhost'),
      ...this.#header('content-type', 'application/grpc'),
      ...this.#header('te', 'trailers'),
    ]);
  }

  /** A literal the first time, and a one-byte index afterwards. */
  #header(name: string, value: string): number[] {
    const index = this.#indexedValues.indexOf(value);
    if (index >= 0) return [0x80 | (newestIndex + index)];
    this.#indexedValues.unshift(value);
    return [0x40, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)];
  }

  #grantWindow(bytes: number): void {
    const payload = Buffer.alloc(4);
    payload.writeUInt32BE(bytes);
    this.#write(types.window, flags.none, 0, payload);
  }

  #write(type: number, flag: number, stream: number, payload: Buffer): void {
    const header = Buffer.allocUnsafe(frameHeaderBytes);
    header.writeUIntBE(payload.length, 0, 3);
    header.writeUInt8(type, 3);
    header.writeUInt8(flag, 4);
    header.writeUInt32BE(stream, 5);
    if (this.#output.length === 0) setImmediate(() => this.#flush());
    this.#output.push(header, payload);
  }

  #flush(): void {
    this.#socket.write(Buffer.concat(this.#output));
    this.#output = [];
  }

  #read(chunk: Buffer): void {
    const bytes = this.#input.length === 0 ? chunk : Buffer.concat([this.#input, chunk]);
    let at = 0;
    while (at + frameHeaderBytes <= bytes.length) {
      const end = at + frameHeaderBytes + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      const payload = bytes.subarray(at + frameHeaderBytes, end);
      const stream = bytes.readUInt32BE(at + 5);
      if (stream === 0) this.#onConnectionFrame(bytes[at + 3]!, bytes[at + 4]!, payload);
      else this.#onStreamFrame(bytes[at + 3]!, bytes[at + 4]!, stream, payload);
      at = end;
    }
    this.#input = bytes.subarray(at);
  }

  #onConnectionFrame(type: number, flag: number, payload: Buffer): void {
    if (flag === flags.ack) return;
    if (type === types.settings) this.#write(type, flags.ack, 0, Buffer.alloc(0));
    else if (type === types.ping) this.#write(type, flags.ack, 0, payload);
    else if (type === types.goAway) this.close();
    else if (type === types.window) {
      this.#sendWindow += payload.readUInt32BE();
      this.#sendQueued();
    }
  }

  #onStreamFrame(type: number, flag: number, stream: number, payload: Buffer): void {
    const call = this.#streams.get(stream);
    if (call === undefined) return;
    if (type === types.data) {
      call.received.push(payload);
      this.#receivedBytes += payload.length;
      if (this.#receivedBytes > receiveWindow / 2) {
        this.#grantWindow(this.#receivedBytes);
        this.#receivedBytes = 0;
      }
    }
    if (type !== types.reset && (flag & flags.endStream) === 0) return;
    this.#streams.delete(stream);
    if (type === types.reset || call.received.length === 0)
      call.reject(new Error(`${call.method} failed`));
    else call.resolve(Buffer.concat(call.received).subarray(messagePrefixBytes));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const call of [...this.#streams.values(), ...this.#queued.splice(0)]) call.reject(error);
    this.#streams.clear();
  }
}
