/**
 * Sends malformed input to a real node. It must close the connection, change nothing, and keep
 * serving. The node must also be unreachable from other machines.
 */
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect as dial } from 'node:net';
import type { Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect } from '../../../src/services/requests/client.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { writeHello } from '../../../src/services/requests/hello.ts';
import type { Hello } from '../../../src/services/requests/hello.ts';
import { writeMessage } from '../../../src/services/replica/messageCodec.ts';
import type { NodeEntry } from '../../../src/services/region/regionConfig.ts';
import { encodeHandshake } from '../../../src/services/node/links/handshakeFrame.ts';
import { buildHandshakeInfo } from '../../../src/services/region/handshakeInfo.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { writeRequest } from '../../../src/services/requests/requestCodec.ts';
import { ByteWriter } from '../../../src/platform/bytes.ts';
import { frame } from '../../../src/platform/frames.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';

let region: ProcessRegion;
let node: NodeEntry;
let pids: readonly (number | undefined)[];
const currentPids = (): (number | undefined)[] =>
  [...region.dev.region.nodes.map(({ id }) => id), 'control'].map(
    (role) => region.dev.process(role)?.pid,
  );
beforeAll(async () => {
  region = await startProcessRegion({ groups: 1 });
  await region.client.put('k', 'before');
  const leader = await region.leaderOf(1);
  node = region.dev.region.nodes.find(({ id }) => id === leader)!;
  pids = currentPids();
});
afterAll(() => region.close());

async function openSocket(): Promise<Socket> {
  const socket = dial(node.address).on('error', () => undefined);
  await once(socket, 'connect');
  return socket;
}

const handshakeFrame = (overrides: Partial<Hello>): Buffer =>
  frame(writeHello({ role: 'peer', region: region.dev.region.region, from: 'n2', ...overrides }));

const encodeFrame = (write: (writer: ByteWriter) => void): Buffer => {
  const writer = new ByteWriter();
  write(writer);
  return frame(writer.take());
};

const retireRequest = { kind: 'retire', replica: 'n1-1', epoch: 1 } as const;
const peerId = (): string => (node.id === 'n1' ? 'n2' : 'n1');
/** The frames after which a node reads a peer's messages. */
const peerFrames = (): Buffer =>
  Buffer.concat([
    handshakeFrame({ from: peerId() }),
    frame(encodeHandshake(buildHandshakeInfo(region.dev.region, peerId(), ''))),
  ]);
/** Deterministic pseudo-random bytes. */
const noise = Buffer.from(Array.from({ length: 5_000 }, (_, i) => (i * i * 31 + (i >> 3)) % 256));

const malformedInputs: Readonly<Record<string, () => Buffer>> = {
  noise: () => noise,
  'a length of 2 GB': () => Buffer.from([0, 0, 0, 0x80, 1, 2, 3, 4]),
  'a frame with a flipped bit': () => {
    const bytes = Buffer.from(handshakeFrame({}));
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 1) ^ 1, bytes.length - 1);
    return bytes;
  },
  'a frame that is not a handshake': () => frame(noise.subarray(0, 100)),
  'a handshake from another region': () => handshakeFrame({ region: 'elsewhere' }),
  'a handshake from an unknown node': () => handshakeFrame({ from: 'n9' }),
  'noise after a handshake': () => Buffer.concat([peerFrames(), frame(noise)]),
  'a membership change from a client': () =>
    Buffer.concat([
      handshakeFrame({ role: 'client' }),
      encodeFrame((writer) =>
        writeRequest(writer, { id: 1, group: 1, key: '', op: retireRequest }),
      ),
    ]),
};

const statusOf = async (): Promise<NodeStatus> =>
  (await fetchPage(node.http, '/status')) as NodeStatus;

describe('a node', () => {
  it.each(Object.entries(malformedInputs))(
    'closes a connection that sends %s, and keeps serving',
    async (_, bytes) => {
      const socket = await openSocket();
      let receivedBytes = 0;
      socket.on('data', (chunk: Buffer) => (receivedBytes += chunk.length));
      socket.write(bytes());
      await once(socket, 'close');
      expect(receivedBytes).toBe(0);
      expect(await region.client.get('k')).toBe('before');
      expect(currentPids()).toEqual(pids);
    },
  );

  it('ignores messages from an earlier epoch', async () => {
    const socket = await openSocket();
    const before = await statusOf();
    const ballot = { epoch: 0, round: 99, replica: `${peerId()}-1` };
    const from = ballot.replica;
    socket.write(peerFrames());
    socket.write(
      encodeFrame((writer) => {
        writeMessage(writer, 1, { type: 'prepare', ballot, commit: 0 });
        writeMessage(writer, 1, { type: 'relinquish', ballot });
        // Messages on a link are read in order, so this one is handled after the two above.
        writeMessage(writer, 1, { type: 'question', from, number: 7 });
      }),
    );
    await region.client.put('k', 'before');
    await region.client.get('k');
    const after = await statusOf();
    const ballotsOf = ({ groups }: NodeStatus): unknown =>
      groups.map(({ round, epoch, replica }) => [round, epoch, replica]);
    expect(ballotsOf(after)).toEqual(ballotsOf(before));
    expect(socket.readyState).toBe('open');
    socket.destroy();
  });

  it('keeps serving while many connections stall in the handshake', async () => {
    const sockets = await Promise.all(Array.from({ length: 200 }, openSocket));
    for (const socket of sockets) socket.write(handshakeFrame({}).subarray(0, 11));
    const client = connect(region.dev.region.nodes, 1);
    await client.put('k2', 'served');
    expect(await client.get('k2')).toBe('served');
    client.close();
    for (const socket of sockets) socket.destroy();
  });
});

/** Returns the addresses that a process listens on, in the hexadecimal notation of /proc. */
function listenAddressesOf(pid: number): string[] {
  const folder = `/proc/${pid}/fd`;
  const sockets = new Set(
    readdirSync(folder).flatMap((fd) => {
      try {
        return /^socket:\[(\d+)\]$/.exec(readlinkSync(`${folder}/${fd}`))?.[1] ?? [];
      } catch {
        return [];
      }
    }),
  );
  const found: string[] = [];
  for (const table of ['tcp', 'tcp6', 'udp', 'udp6']) {
    for (const line of readFileSync(`/proc/${pid}/net/${table}`, 'utf8')
      .trim()
      .split('\n')
      .slice(1)) {
      const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
      // A listening TCP socket, or any UDP socket.
      const isListening = table.startsWith('udp') || state === '0A';
      if (isListening && sockets.has(inode)) found.push(local);
    }
  }
  return found;
}

describe.skipIf(process.platform !== 'linux')(
  'a region (Linux only, because the test reads /proc)',
  () => {
    it('listens only on the loopback interface', () => {
      const addressesByProcess = currentPids().map((pid) => listenAddressesOf(pid!));
      // Each node listens on two ports, and the control plane on one.
      expect(addressesByProcess.map((addresses) => addresses.length)).toEqual([2, 2, 2, 2, 1]);
      expect(
        addressesByProcess.flat().filter((address) => !address.startsWith('0100007F:')),
      ).toEqual([]);
    });
  },
);
