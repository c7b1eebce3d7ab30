/**
 * One of the three processes of bench/relay.ts. It sends what clients put on to the two others, and answers
 * once it and one of them have it on their disks. It has no keys, checksums, elections or items: all values are
 * of one length, and a byte answers each.
 */
import { once } from 'node:events';
import { constants, openSync, writev } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { Queue } from '../../src/world/queue.ts';
import { eachUnit, valueBytes } from './units.ts';
import type { Ports } from './units.ts';

const { O_WRONLY, O_CREAT, O_APPEND, O_DSYNC } = constants;
const log = openSync(process.argv[2]!, O_WRONLY | O_CREAT | O_APPEND | O_DSYNC);
const value = Buffer.alloc(valueBytes);
const done = Buffer.alloc(1);

/** What has come since the last write of the log began, and what follows once it is kept. */
let batch: { chunks: Buffer[]; kept: (() => void)[] } = { chunks: [], kept: [] };
let isWriting = false;

function write(): void {
  const { chunks, kept } = batch;
  isWriting = chunks.length > 0;
  if (!isWriting) return;
  batch = { chunks: [], kept: [] };
  writev(log, chunks, (error) => {
    if (error !== null) throw error;
    for (const each of kept) each();
    write();
  });
}

function keep(chunk: Buffer, kept: () => void): void {
  batch.chunks.push(chunk);
  batch.kept.push(kept);
  if (!isWriting) setImmediate(write);
  isWriting = true;
}

/** Who waits for an answer, in the order of the log. */
const waiting = new Queue<Socket>();
const peers: { readonly socket: Socket; kept: number }[] = [];
const own = { unsent: 0, kept: 0, answered: 0 };

function answer(): void {
  const chosen = Math.min(own.kept, Math.max(...peers.map(({ kept }) => kept)));
  for (; own.answered < chosen; own.answered += 1) waiting.shift()!.write(done);
}

/** All puts of a turn leave together. */
function sendOn(): void {
  const count = own.unsent;
  const values = Buffer.allocUnsafe(count * valueBytes);
  own.unsent = 0;
  for (const { socket } of peers) socket.write(values);
  keep(values, () => {
    own.kept += count;
    answer();
  });
}

function put(client: Socket, count: number): void {
  if (own.unsent === 0) setImmediate(sendOn);
  own.unsent += count;
  for (let i = 0; i < count; i += 1) waiting.add(client);
}

function follow(leader: Socket, count: number): void {
  keep(Buffer.allocUnsafe(count * valueBytes), () => leader.write(Buffer.alloc(count)));
}

function get(client: Socket, count: number): void {
  for (let i = 0; i < count; i += 1) client.write(value);
}

async function serve(
  unitBytes: number,
  take: (from: Socket, count: number) => void,
): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => {
    eachUnit(socket, unitBytes, (count) => take(socket, count));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

process.once('disconnect', () => process.exit());
process.once('message', (others: readonly Ports[]) => {
  for (const { follow: port } of others) {
    const peer = { socket: connect({ host: '127.0.0.1', port, noDelay: true }), kept: 0 };
    eachUnit(peer.socket, 1, (count) => {
      peer.kept += count;
      answer();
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
