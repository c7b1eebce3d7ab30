/**
 * A node's terms on the wire: the frame after its greeting, and again when they have changed. What
 * must hold: a node of the time before there were terms takes no notice of it.
 */
import { ByteReader, ByteWriter, Malformed } from '../../../world/bytes.ts';
import { readTerms } from '../../region/terms.ts';
import type { Terms } from '../../region/terms.ts';
import { readMessage, writeMessage } from '../../replica/messageCodec.ts';

/** No group has this number: such a node ignores messages about groups that it does not hold. */
const termsGroup = 2 ** 32 + 1;
const mark = new ByteWriter().count(termsGroup).take();

export function writeTerms(terms: Terms): Buffer {
  const to = new ByteWriter();
  writeMessage(to, termsGroup, { type: 'question', from: JSON.stringify(terms), number: 0 });
  return to.take();
}

/** Undefined where the frame brings something else. */
export function termsIn(frame: Buffer): Terms | undefined {
  if (!frame.subarray(0, mark.length).equals(mark)) return undefined;
  const { message } = readMessage(new ByteReader(frame));
  const terms = message.type === 'question' ? readTerms(message.from) : undefined;
  if (terms === undefined) throw new Malformed('malformed handshake terms');
  return terms;
}
