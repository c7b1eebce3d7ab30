/**
 * Detects dead connections with heartbeats. During a network partition TCP backs off its
 * retransmissions, so after the partition heals an old connection can stay silent for as long
 * again, whereas a new one works at once. A node therefore sends a heartbeat on each connection
 * twice a second, and the receiver echoes it.
 *
 * Invariants:
 * - A connection is closed even if it was cut before its first echo.
 * - While a peer does not echo, the timeout grows with each reconnection.
 * - The timeout counts heartbeats rather than time, so a process that was paused does not blame its
 *   peers.
 */
import { ByteWriter } from '../../../platform/bytes.ts';
import { writeMessage } from '../../replica/messageCodec.ts';

/** A reserved group number, under which heartbeats are sent. */
const heartbeatGroup = 2 ** 32 + 3;
const encodedHeartbeat = encodeHeartbeat();

function encodeHeartbeat(): Buffer {
  const writer = new ByteWriter();
  writeMessage(writer, heartbeatGroup, { type: 'question', from: '', number: 0 });
  return writer.take();
}

export const heartbeatIntervalMs = 500;
/**
 * A connection is closed after this many unanswered heartbeats. The limit doubles, up to the
 * maximum, each time a connection is closed that way.
 */
const missedBeatsMin = 4;
const missedBeatsMax = 60;
/** A peer counts as silent once more than this many heartbeats are unanswered. */
const silentAfterMissed = 2;
/**
 * Data sent meanwhile delays the echo on a slow network, so one extra heartbeat may go unanswered
 * per this many bytes, up to a limit.
 */
const bytesPerExtraBeat = 512 << 10;
const extraBeatsMax = 12;

/** The frame that serves as both heartbeat and echo. */
export const heartbeatFrame = (): Buffer => encodedHeartbeat;
export const isHeartbeatFrame = (frame: Buffer): boolean => frame.equals(encodedHeartbeat);

export class Heartbeat {
  readonly #initialMissedLimit: number;
  /** The current limit on unanswered heartbeats. */
  #missedLimit: number;
  #missedBeats = 0;
  #sentBytes = 0;
  #hasAnswered = false;

  /**
   * The timeout is at least `minTimeoutMs`. An isolated leader steps down within that time, and
   * needs its connections until then to announce that it has stepped down.
   */
  constructor(minTimeoutMs = 0) {
    this.#initialMissedLimit = Math.min(
      missedBeatsMax,
      Math.max(missedBeatsMin, Math.ceil(minTimeoutMs / heartbeatIntervalMs)),
    );
    this.#missedLimit = this.#initialMissedLimit;
  }

  /** Call this when a connection has opened. */
  reset(): void {
    this.#missedBeats = 0;
    this.#sentBytes = 0;
    this.#hasAnswered = false;
  }

  recordEcho(): void {
    this.#missedLimit = this.#initialMissedLimit;
    this.reset();
    this.#hasAnswered = true;
  }

  /**
   * Whether the peer has answered on this connection but no longer does. This is an early warning:
   * the other nodes may continue without this one before the connection is closed.
   */
  get hasFallenSilent(): boolean {
    return this.#hasAnswered && this.#hasMissedMoreThan(silentAfterMissed);
  }

  /**
   * Whether heartbeats go unanswered. A proxy may accept connections and deliver nothing, so only an
   * echo clears the suspicion that closed the last connection.
   */
  get isUnanswered(): boolean {
    return (
      this.#missedLimit > this.#initialMissedLimit || this.#hasMissedMoreThan(silentAfterMissed)
    );
  }

  #hasMissedMoreThan(beats: number): boolean {
    return (
      this.#missedBeats >
      beats + Math.min(extraBeatsMax, Math.floor(this.#sentBytes / bytesPerExtraBeat))
    );
  }

  recordSent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  /**
   * Counts a heartbeat. Returns false if so many are unanswered that the connection should be
   * closed.
   */
  tick(): boolean {
    this.#missedBeats += 1;
    if (!this.#hasMissedMoreThan(this.#missedLimit)) return true;
    this.#missedLimit = Math.min(missedBeatsMax, 2 * this.#missedLimit);
    return false;
  }
}
