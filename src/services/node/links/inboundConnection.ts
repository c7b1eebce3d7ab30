/**
 * The state of an inbound connection: who is at the other end, and any partly received frame. The
 * first frame is a greeting (`Hello`) that names the sender, its role and its region. A peer node
 * then sends a handshake that describes its config.
 *
 * Invariants:
 * - Nothing but the greeting is read from a sender in another region.
 * - A client of another region is sent this node's region name, so that it can report why it was
 *   rejected.
 */
import { ByteWriter, Malformed } from '../../../platform/bytes.ts';
import type { Identity } from '../../../platform/keys.ts';
import type { Link } from '../../../platform/wire.ts';
import { readHello } from '../../requests/hello.ts';
import { decodeHandshake, isHandshakeFrame } from './handshakeFrame.ts';
import type { Hello } from '../../requests/hello.ts';
import { deferredFramesMax } from './handshakes.ts';
import type { Handshakes } from './handshakes.ts';
import { LeaseReader } from './leaseRoundCodec.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { FrameAssembler } from './frameParts.ts';
import { effectiveLeaseMs } from '../../region/leaseDuration.ts';
import type { HandshakeInfo } from '../../region/handshakeInfo.ts';
import { helloResponseId, writeResponse } from '../../requests/requestCodec.ts';

/**
 * An inbound connection. A peer's messages are not delivered while its handshake is missing or
 * incompatible.
 */
export class InboundConnection {
  readonly hello: Hello;
  readonly leases = new LeaseReader();
  /** The client has been rejected. Its connection is closing, and none of its frames are read. */
  readonly isClientRejected: boolean;
  readonly #assembler = new FrameAssembler();
  readonly #handshakes: Handshakes;
  readonly #link: Link;
  /** Whether the peer has sent a handshake, and its version is known. */
  #isIdentified = false;
  /** Redelivers the frames that have arrived while the peer is asked for its version. */
  #heldFrames: (() => void)[] | undefined;
  #isDeferred = false;
  /** The handshake was rejected, and the connection is closing. */
  #isHandshakeRejected = false;
  /**
   * Whether the peer's truncation floor, the slot up to which logs may be truncated, is safe to
   * use. False if this node has an archive and the peer does not.
   */
  #trustsTruncationFloor = true;
  /** How much earlier than usual a local leader must stop relying on this peer's lease grants. */
  #leaseShorteningMs = 0;

  constructor(hello: Hello, isClientRejected: boolean, link: Link, handshakes: Handshakes) {
    this.hello = hello;
    this.isClientRejected = isClientRejected;
    this.#link = link;
    this.#handshakes = handshakes;
  }

  /**
   * Handles a frame from a peer. Returns a complete batch of replica messages, or undefined if
   * there is none yet. If the frame must wait until the peer's version or the region's identity is
   * known, `redeliver` is called then.
   */
  receiveFrame(frame: Buffer, redeliver: () => void): Buffer | undefined {
    if (this.#isHandshakeRejected) return undefined;
    if (this.#heldFrames !== undefined) {
      if (this.#heldFrames.push(redeliver) > deferredFramesMax)
        this.#reject('its version is unknown');
      return undefined;
    }
    const handshake = decodeHandshake(frame);
    if (handshake === undefined && (!this.#isIdentified || isHandshakeFrame(frame)))
      this.#reject(this.#handshakes.rejectUnreadable(this.hello.from));
    if (!this.#isIdentified && handshake?.version === undefined) {
      this.#holdUntilIdentified([redeliver]);
      return undefined;
    }
    this.#isIdentified = true;
    if (handshake !== undefined) this.#isDeferred = this.#handshakes.mustDefer(handshake);
    if (this.#isDeferred) {
      this.#handshakes.defer(redeliver);
      return undefined;
    }
    if (handshake !== undefined) this.#acceptHandshake(handshake);
    return handshake === undefined ? this.#assembler.add(frame) : undefined;
  }

  #reject(reason: string): never {
    this.#isHandshakeRejected = true;
    throw new Malformed(reason);
  }

  /** Each connection asks anew, because the peer may have restarted in another version. */
  #holdUntilIdentified(heldFrames: (() => void)[]): void {
    this.#heldFrames = heldFrames;
    const close = (reason: string): void => {
      this.#isHandshakeRejected = true;
      this.#link.close(reason);
    };
    this.#handshakes.checkVersion(this.hello.from).then(
      (reason) => {
        this.#heldFrames = undefined;
        if (reason !== undefined) return close(reason);
        this.#isIdentified = true;
        for (const redeliver of heldFrames) redeliver();
      },
      ({ message }: Error) => close(message),
    );
  }

  #acceptHandshake(peerHandshake: HandshakeInfo): void {
    const { from } = this.hello;
    if (peerHandshake.node !== from)
      throw new Malformed(`the handshake from ${from} names another node`);
    const reason = this.#handshakes.receiveHandshake(peerHandshake);
    if (reason !== undefined) this.#reject(reason);
    const { terms: ownHandshake } = this.#handshakes;
    this.#leaseShorteningMs = ownHandshake.leaseMs - effectiveLeaseMs(ownHandshake, peerHandshake);
    this.#trustsTruncationFloor = peerHandshake.archives || !ownHandshake.archives;
  }

  /**
   * Adapts a message to the peer's config, or drops it. A lease grant is shortened to the time for
   * which the grantor honours it. A truncation floor from a leader without an archive is dropped,
   * since that leader does not know what must be archived first.
   */
  adaptMessage(message: GroupMessage): GroupMessage | undefined {
    if (message.type === 'floor' && !this.#trustsTruncationFloor) return undefined;
    if (message.type !== 'grant' || this.#leaseShorteningMs === 0) return message;
    return { ...message, sentAtMs: this.effectiveGrantStartMs(message.sentAtMs) };
  }

  /** The effective start of a lease grant that was requested at `sentAtMs`. */
  effectiveGrantStartMs(sentAtMs: number): number {
    return sentAtMs - this.#leaseShorteningMs;
  }
}

/**
 * Whether a greeting matches the sender's certificate. A peer may use only its own name. Nodes may
 * also send control plane requests.
 */
function matchesCertificate({ role, from }: Hello, identity: Identity | undefined): boolean {
  if (identity === undefined || role === 'client') return true;
  if (role === 'peer') return identity.role === 'node' && identity.name === from;
  return identity.role !== 'client';
}

/**
 * Handles the first frame of a connection. Throws if it is not a valid greeting, which closes the
 * connection.
 */
export function acceptConnection(
  content: Uint8Array,
  link: Link,
  { region, nodes }: RegionConfig,
  handshakes: Handshakes,
): InboundConnection {
  const hello = readHello(content);
  if (!matchesCertificate(hello, link.identity))
    throw new Malformed(`its certificate does not belong to ${hello.from}`);
  const isPeer = hello.role === 'peer';
  const isKnownSender = !isPeer || nodes.some(({ id }) => id === hello.from);
  const isRejected = hello.region !== region || !isKnownSender;
  if (isRejected && isPeer) throw new Malformed('it belongs to another region');
  if (isRejected) {
    const answer = new ByteWriter();
    writeResponse(answer, { id: helloResponseId, status: 'refused', value: region, leader: '' });
    link.send(answer.take());
    link.close();
  }
  return new InboundConnection(hello, isRejected, link, handshakes);
}
