/**
 * Tests links over real sockets. A peer that misbehaves on one link must not affect other links or
 * the listener.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { frame, frameBytesMax } from '../../src/world/frames.ts';
import { makeWire, realWire } from '../../src/world/wire.ts';
import type { Link, Listener } from '../../src/world/wire.ts';

const address = { host: '127.0.0.1', port: 0 };
const stalledMs = 40;

/** Records the frames and close reasons of a listener or a client, and echoes each frame. */
class Seen {
  readonly got: string[] = [];
  readonly reasons: (string | undefined)[] = [];
  readonly events = {
    frame: (content: Buffer, link: Link) => {
      this.got.push(content.toString());
      link.send(content);
      this.#told();
    },
    closed: (_: Link, reason?: string) => {
      this.reasons.push(reason);
      this.#told();
    },
  };
  #waiting: (() => void)[] = [];

  #told(): void {
    for (const done of this.#waiting.splice(0)) done();
  }

  async until(isThere: () => boolean): Promise<void> {
    while (!isThere()) await new Promise<void>((done) => this.#waiting.push(done));
  }
}

let seen: Seen;
let listener: Listener;
beforeEach(async () => {
  seen = new Seen();
  listener = await makeWire({ stalledMs }).listen(address, seen.events);
});
afterEach(() => listener.close());

const dial = async (): Promise<Socket> => {
  const socket = connect(listener.address).on('error', () => undefined);
  await once(socket, 'connect');
  return socket;
};

describe('a listener', () => {
  it.each([
    ['sends nothing', Buffer.alloc(0)],
    ['sends a partial header', frame(Buffer.from('abc')).subarray(0, 5)],
    ['sends a partial frame', frame(Buffer.from('abc')).subarray(0, 10)],
  ])('drops a peer that %s, but keeps one that is idle between frames', async (_, bytes) => {
    const patient = await dial();
    patient.write(frame(Buffer.from('whole')));
    await seen.until(() => seen.got.length > 0);
    const stalled = await dial();
    stalled.write(bytes);
    await once(stalled, 'close');
    await seen.until(() => seen.reasons.length > 0);
    expect(seen.reasons).toEqual(['it has stalled']);
    patient.write(frame(Buffer.from('again')));
    await seen.until(() => seen.got.length > 1);
    expect([seen.got, patient.destroyed]).toEqual([['whole', 'again'], false]);
    patient.destroy();
  });

  it.each([
    ['a length far above the limit', Buffer.from([0xff, 0xff, 0xff, 0x7f, 0, 0, 0, 0])],
    ['a frame that is one byte too large', lengthOf(frameBytesMax + 1)],
    ['garbage', Buffer.from('GET / HTTP/1.1\r\n\r\n')],
  ])('closes a link that receives %s', async (_, bytes) => {
    const socket = await dial();
    socket.write(bytes);
    await once(socket, 'close');
    await seen.until(() => seen.reasons.length > 0);
    expect([seen.got, seen.reasons[0]]).toEqual([[], expect.stringMatching(/frame/)]);
  });

  it('flushes sent frames when it closes', async () => {
    const client = new Seen();
    const link = await realWire.connect(listener.address, client.events);
    link.send(Buffer.from('asked'));
    await seen.until(() => seen.got.length > 0);
    await listener.close();
    await client.until(() => client.reasons.length > 0);
    expect(client.got).toEqual(['asked']);
  });
});

function lengthOf(size: number): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32LE(size);
  return head;
}
