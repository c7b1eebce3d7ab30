/** A message that is split into several frames is reassembled completely, or not at all. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  FrameAssembler,
  contentBytesMax,
  splitIntoFrames,
} from '../../../../../src/services/node/links/frameParts.ts';
import { Malformed } from '../../../../../src/platform/bytes.ts';
import { frameBytesMax } from '../../../../../src/platform/frames.ts';

const filledBuffer = (bytes: number, fill: number): Buffer => Buffer.alloc(bytes, fill || 1);
const reassemble = (assembler: FrameAssembler, frames: readonly Buffer[]): (Buffer | undefined)[] =>
  frames.map((frame) => assembler.add(frame));

describe('frame parts', () => {
  it('reassemble split messages, and pass unsplit ones through', { tags: 'slow' }, () => {
    const assembler = new FrameAssembler();
    for (const size of [1, 4 << 20, (4 << 20) + 1, (9 << 20) + 7, 12 << 20]) {
      const content = filledBuffer(size, size % 251);
      const frames = splitIntoFrames(content);
      expect(Math.max(...frames.map(({ length }) => length))).toBeLessThan(frameBytesMax);
      const results = reassemble(assembler, frames);
      expect(results.at(-1)?.equals(content)).toBe(true);
      expect(results.slice(0, -1)).toEqual(frames.slice(1).map(() => undefined));
    }
  });

  it('yield nothing for a message with a missing part, and still yield the next message', async () => {
    const [firstFrames, secondFrames] = [
      splitIntoFrames(filledBuffer(13 << 20, 1)),
      splitIntoFrames(filledBuffer(13 << 20, 2)),
    ];
    await fc.assert(
      fc.property(fc.nat(firstFrames.length - 1), (lostIndex) => {
        const assembler = new FrameAssembler();
        const deliveredFrames = [
          ...firstFrames.slice(0, lostIndex),
          ...firstFrames.slice(lostIndex + 1),
        ];
        expect(reassemble(assembler, deliveredFrames)).toEqual(
          deliveredFrames.map(() => undefined),
        );
        expect(reassemble(assembler, secondFrames).at(-1)?.[0]).toBe(2);
      }),
      { numRuns: 10 },
    );
  });

  it('are neither produced nor accepted for a message above the size limit', () => {
    expect(splitIntoFrames(Buffer.alloc(contentBytesMax + 1))).toEqual([]);
    const [first] = splitIntoFrames(filledBuffer(5 << 20, 1));
    const oversized = Buffer.from(first!.subarray(0, 16));
    oversized[6] = 0x7f;
    expect(() => new FrameAssembler().add(oversized)).toThrow(Malformed);
  });
});
