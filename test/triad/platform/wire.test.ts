/**
 * Tests links over real sockets. A peer that misbehaves on one link must not affect other links or
 * the listener.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { frame, frameBytesMax } from '../../../src/platform/frames.ts';
import { makeWire, realWire } from '../../../src/platform/wire.ts';
import type { Link, Listener } from '../../../src/platform/wire.ts';

const address = { host: '127.0.0.1', port: 0 };
const stalledMs = 40;

/** Records the frames and close reasons of a listener or a client, and echoes each frame. */
class LinkObserver {
  readonly frames: string[] = [];
  readonly reasons: (string | undefined)[] = [];
  readonly events = {
    frame: (content: Buffer, link: Link) => {
      this.frames.push(content.toString());
      link.send(content);
      this.#notify();
    },
    closed: (_: Link, reason?: string) => {
      this.reasons.push(reason);
      this.#notify();
    },
  };
  #waiters: (() => void)[] = [];

  #notify(): void {
    for (const done of this.#waiters.splice(0)) done();
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((done) => this.#waiters.push(done));
  }
}

let observer: LinkObserver;
let listener: Listener;
beforeEach(async () => {
  observer = new LinkObserver();
  listener = await makeWire({ stalledMs }).listen(address, observer.events);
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
    const idle = await dial();
    idle.write(frame(Buffer.from('whole')));
    await observer.until(() => observer.frames.length > 0);
    const stalled = await dial();
    stalled.write(bytes);
    await once(stalled, 'close');
    await observer.until(() => observer.reasons.length > 0);
    expect(observer.reasons).toEqual(['it has stalled']);
    idle.write(frame(Buffer.from('again')));
    await observer.until(() => observer.frames.length > 1);
    expect([observer.frames, idle.destroyed]).toEqual([['whole', 'again'], false]);
    idle.destroy();
  });

  it.each([
    ['a length far above the limit', Buffer.from([0xff, 0xff, 0xff, 0x7f, 0, 0, 0, 0])],
    ['a frame that is one byte too large', headerWithLength(frameBytesMax + 1)],
    ['garbage', Buffer.from('GET / HTTP/1.1\r\n\r\n')],
  ])('closes a link that receives %s', async (_, bytes) => {
    const socket = await dial();
    socket.write(bytes);
    await once(socket, 'close');
    await observer.until(() => observer.reasons.length > 0);
    expect([observer.frames, observer.reasons[0]]).toEqual([[], expect.stringMatching(/frame/)]);
  });

  it('flushes sent frames when it closes', async () => {
    const client = new LinkObserver();
    const link = await realWire.connect(listener.address, client.events);
    link.send(Buffer.from('asked'));
    await observer.until(() => observer.frames.length > 0);
    await listener.close();
    await client.until(() => client.reasons.length > 0);
    expect(client.frames).toEqual(['asked']);
  });
});

function headerWithLength(size: number): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt32LE(size);
  return header;
}
