/**
 * Tests that frames are decoded intact and in order, however the byte stream is split into chunks.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Malformed } from '../../../src/platform/bytes.ts';
import { frame, frameBytesMax, FrameReader } from '../../../src/platform/frames.ts';
import { forAll } from '../../forAll.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const contents = fc.array(fc.uint8Array({ maxLength: 300 }), { minLength: 1, maxLength: 8 });

function* completeFrames(reader: FrameReader, chunk: Buffer): Generator<Buffer> {
  reader.add(chunk);
  for (let each = reader.next(); each !== undefined; each = reader.next()) yield each;
}

function readInChunks(bytes: Buffer, chunkBoundaries: readonly number[]): Buffer[] {
  const reader = new FrameReader();
  const offsets = [
    ...new Set(chunkBoundaries.map((boundary) => boundary % (bytes.length + 1))),
  ].sort((a, b) => a - b);
  const frames: Buffer[] = [];
  let from = 0;
  for (const to of [...offsets, bytes.length]) {
    frames.push(...completeFrames(reader, bytes.subarray(from, to)));
    from = to;
  }
  return frames;
}

describe('frames', () => {
  forAll([contents, fc.array(fc.nat())], { seed, numRuns: 500 })(
    'are decoded intact and in order',
    (sent, chunkBoundaries) => {
      const received = readInChunks(Buffer.concat(sent.map(frame)), chunkBoundaries);
      expect(received.map((each) => [...each])).toEqual(sent.map((each) => [...each]));
    },
  );

  forAll([contents, fc.nat(), fc.integer({ min: 1, max: 255 })], { seed, numRuns: 500 })(
    'are rejected or remain incomplete from the first corrupted byte onwards',
    (sent, position, mask) => {
      const bytes = Buffer.concat(sent.map(frame));
      const corruptedIndex = position % bytes.length;
      bytes[corruptedIndex] = bytes[corruptedIndex]! ^ mask;
      const reader = new FrameReader();
      const received: Buffer[] = [];
      try {
        for (const each of completeFrames(reader, bytes)) received.push(each);
      } catch (error) {
        expect(error).toBeInstanceOf(Malformed);
      }
      expect(received.length).toBeLessThan(sent.length);
      expect(received.map((each) => [...each])).toEqual(
        sent.slice(0, received.length).map((each) => [...each]),
      );
    },
  );

  it('are rejected from their length field alone if they are too large', () => {
    const header = Buffer.alloc(8);
    header.writeUInt32LE(frameBytesMax + 1, 0);
    expect(() => [...completeFrames(new FrameReader(), header)]).toThrow(Malformed);
  });
});
