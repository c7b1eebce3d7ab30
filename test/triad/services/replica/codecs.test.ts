/** Messages and requests decode to exactly what was encoded, and invalid bytes are rejected. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readHello, writeHello } from '../../../../src/services/requests/hello.ts';
import { readMessage, writeMessage } from '../../../../src/services/replica/messageCodec.ts';
import {
  readRequest,
  readResponse,
  writeRequest,
  writeResponse,
} from '../../../../src/services/requests/requestCodec.ts';
import { ByteReader, ByteWriter, Malformed } from '../../../../src/platform/bytes.ts';
import { anyMessage, anyRequest, anyResponse } from './arbitraries.ts';
import { isLong } from '../../../tier.ts';
import { forAll } from '../../../forAll.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const propertyOptions = { seed, numRuns: isLong ? 1_000_000 : 200 };

function encode(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter();
  write(writer);
  return writer.take();
}

/** Reads until the bytes end. The only error allowed is `Malformed`. */
function readAll(bytes: Uint8Array, read: (from: ByteReader) => unknown): void {
  const from = new ByteReader(bytes);
  try {
    while (from.remaining > 0) read(from);
  } catch (error) {
    expect(error).toBeInstanceOf(Malformed);
  }
}

const readers = { readMessage, readRequest, readResponse };

describe('codecs', () => {
  forAll([fc.array(fc.tuple(fc.nat(), anyMessage))], propertyOptions)(
    'round-trip a sequence of messages',
    (messages) => {
      const bytes = encode((writer) => {
        for (const [group, message] of messages) writeMessage(writer, group, message);
      });
      const from = new ByteReader(bytes);
      for (const [group, message] of messages) {
        expect(readMessage(from)).toEqual({ group, message });
      }
      from.end();
    },
  );

  forAll([anyRequest, anyResponse], propertyOptions)(
    'round-trip requests and responses',
    (request, response) => {
      expect(
        readRequest(new ByteReader(encode((writer) => writeRequest(writer, request)))),
      ).toEqual(request);
      const bytes = encode((writer) => writeResponse(writer, response));
      expect(readResponse(new ByteReader(bytes))).toEqual(response);
    },
  );

  forAll([fc.constantFrom('peer', 'client'), fc.string(), fc.string()], propertyOptions)(
    'round-trip a hello message',
    (role, region, from) => {
      const toValidUtf8 = (text: string): string => Buffer.from(text).toString();
      const hello = { role, region: toValidUtf8(region), from: toValidUtf8(from) } as const;
      expect(readHello(writeHello(hello))).toEqual(hello);
    },
  );

  it.each(Object.entries(readers))('reject random bytes cleanly: %s', async (_, read) => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (randomBytes) => {
        readAll(randomBytes, read);
        readAll(randomBytes, () => readHello(randomBytes));
      }),
      propertyOptions,
    );
  });

  forAll(
    [fc.array(anyMessage, { minLength: 1 }), fc.nat(), fc.integer({ min: 1, max: 255 })],
    propertyOptions,
  )('decode corrupted messages as other messages, or reject them', (messages, position, mask) => {
    const bytes = encode((writer) => {
      for (const message of messages) writeMessage(writer, 1, message);
    });
    const byteIndex = position % bytes.length;
    bytes[byteIndex] = bytes[byteIndex]! ^ mask;
    readAll(bytes, readMessage);
    readAll(bytes.subarray(0, byteIndex), readMessage);
  });

  it('reject integers beyond the safe range, and lengths beyond the input', () => {
    const tooLarge = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f);
    expect(() => new ByteReader(tooLarge).count()).toThrow(Malformed);
    expect(() => new ByteReader(Uint8Array.of(5, 65)).text()).toThrow('a string is truncated');
    const list = new ByteReader(Uint8Array.of(100, 1));
    expect(() => list.list((each) => each.byte())).toThrow('a list is truncated');
    expect(() => new ByteReader(Uint8Array.of(1)).end()).toThrow('1 trailing bytes');
    expect(() => new ByteWriter().count(-1)).toThrow(RangeError);
  });
});
