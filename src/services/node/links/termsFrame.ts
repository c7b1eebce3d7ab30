/**
 * Encodes a node's handshake, which is sent after its greeting and again whenever it changes.
 *
 * Invariant: earlier versions, which have no handshake, ignore this frame.
 */
import { ByteReader, ByteWriter, Malformed } from '../../../world/bytes.ts';
import { readTerms } from '../../region/terms.ts';
import type { Terms } from '../../region/terms.ts';
import { readMessage, writeMessage } from '../../replica/messageCodec.ts';

/** A reserved group number. Earlier versions ignore messages for groups that they do not hold. */
const termsGroup = 2 ** 32 + 1;
const mark = new ByteWriter().count(termsGroup).take();

export function writeTerms(terms: Terms): Buffer {
  const to = new ByteWriter();
  writeMessage(to, termsGroup, { type: 'question', from: JSON.stringify(terms), number: 0 });
  return to.take();
}

/** Returns undefined if the frame is not a handshake. */
export function termsIn(frame: Buffer): Terms | undefined {
  if (!frame.subarray(0, mark.length).equals(mark)) return undefined;
  const { message } = readMessage(new ByteReader(frame));
  const terms = message.type === 'question' ? readTerms(message.from) : undefined;
  if (terms === undefined) throw new Malformed('malformed handshake terms');
  return terms;
}
