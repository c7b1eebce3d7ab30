/**
 * One of the three processes of bench/relay.ts. It forwards each put to the other two, and replies
 * once the value is on its own disk and on one other. It has no keys, checksums, elections or
 * items. All values have the same length, and an acknowledgement is one byte.
 */
import { once } from 'node:events';
import { constants, openSync, writev } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { Queue } from '../../src/platform/queue.ts';
import { readUnits, valueBytes } from './units.ts';
import type { Ports } from './units.ts';

const { O_WRONLY, O_CREAT, O_APPEND, O_DSYNC } = constants;
const log = openSync(process.argv[2]!, O_WRONLY | O_CREAT | O_APPEND | O_DSYNC);
const value = Buffer.alloc(valueBytes);
const ack = Buffer.alloc(1);

/**
 * The data received since the last log write started, and the callbacks to run once it is durable.
 */
let batch: { chunks: Buffer[]; callbacks: (() => void)[] } = { chunks: [], callbacks: [] };
let isWriting = false;

function write(): void {
  const { chunks, callbacks } = batch;
  isWriting = chunks.length > 0;
  if (!isWriting) return;
  batch = { chunks: [], callbacks: [] };
  writev(log, chunks, (error) => {
    if (error !== null) throw error;
    for (const callback of callbacks) callback();
    write();
  });
}

function append(chunk: Buffer, onDurable: () => void): void {
  batch.chunks.push(chunk);
  batch.callbacks.push(onDurable);
  if (!isWriting) setImmediate(write);
  isWriting = true;
}

/** The clients that await an acknowledgement, in log order. */
const waiting = new Queue<Socket>();
const peers: { readonly socket: Socket; durable: number }[] = [];
const progress = { unsent: 0, durable: 0, answered: 0 };

function acknowledge(): void {
  const chosen = Math.min(progress.durable, Math.max(...peers.map(({ durable }) => durable)));
  for (; progress.answered < chosen; progress.answered += 1) waiting.shift()!.write(ack);
}

/** Sends all puts of one event loop turn together. */
function replicate(): void {
  const count = progress.unsent;
  const values = Buffer.allocUnsafe(count * valueBytes);
  progress.unsent = 0;
  for (const { socket } of peers) socket.write(values);
  append(values, () => {
    progress.durable += count;
    acknowledge();
  });
}

function put(client: Socket, count: number): void {
  if (progress.unsent === 0) setImmediate(replicate);
  progress.unsent += count;
  for (let i = 0; i < count; i += 1) waiting.add(client);
}

function follow(leader: Socket, count: number): void {
  append(Buffer.allocUnsafe(count * valueBytes), () => leader.write(Buffer.alloc(count)));
}

function get(client: Socket, count: number): void {
  for (let i = 0; i < count; i += 1) client.write(value);
}

async function serve(
  unitBytes: number,
  onUnits: (from: Socket, count: number) => void,
): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => {
    readUnits(socket, unitBytes, (count) => onUnits(socket, count));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

process.once('disconnect', () => process.exit());
process.once('message', (others: readonly Ports[]) => {
  for (const { follow: port } of others) {
    const peer = { socket: connect({ host: '127.0.0.1', port, noDelay: true }), durable: 0 };
    readUnits(peer.socket, 1, (count) => {
      peer.durable += count;
      acknowledge();
    });
    peers.push(peer);
  }
  process.send?.('linked');
});
const ports: Ports = {
  put: await serve(valueBytes, put),
  follow: await serve(valueBytes, follow),
  get: await serve(1, get),
};
process.send?.(ports);
