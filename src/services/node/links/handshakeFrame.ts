/**
 * Encodes a node's handshake, which describes its config and state to a peer. It is sent after a
 * connection's first frame, and again whenever it changes.
 */
import { ByteReader, ByteWriter } from '../../../platform/bytes.ts';
import { parseHandshakeInfo } from '../../region/handshakeInfo.ts';
import type { HandshakeInfo } from '../../region/handshakeInfo.ts';
import { readMessage, writeMessage } from '../../replica/messageCodec.ts';

/**
 * The handshake is sent as JSON in the `from` field of a `question` message, under this reserved
 * group number.
 */
const handshakeGroup = 2 ** 32 + 1;
const handshakePrefix = new ByteWriter().count(handshakeGroup).take();

export function encodeHandshake(handshake: HandshakeInfo): Buffer {
  const writer = new ByteWriter();
  writeMessage(writer, handshakeGroup, {
    type: 'question',
    from: JSON.stringify(handshake),
    number: 0,
  });
  return writer.take();
}

export const isHandshakeFrame = (frame: Buffer): boolean =>
  frame.subarray(0, handshakePrefix.length).equals(handshakePrefix);

/** Returns undefined if the frame is not a valid handshake. */
export function decodeHandshake(frame: Buffer): HandshakeInfo | undefined {
  if (!isHandshakeFrame(frame)) return undefined;
  const { message } = readMessage(new ByteReader(frame));
  return message.type === 'question' ? parseHandshakeInfo(message.from) : undefined;
}
