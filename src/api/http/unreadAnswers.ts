/**
 * Tracks responses that are still in a socket's write buffer because the client is not reading.
 *
 * Invariants:
 * - No response stays buffered forever.
 * - The total size of large responses is bounded.
 * - A small response needs neither a timer nor a record.
 */
import type { Socket } from 'node:net';
import type { Clock, Timer } from '../../world/clock.ts';

/** The kernel accepts this much immediately, whether or not the client reads. */
const smallBytesMax = 64 << 10;

export interface UnreadAnswersOptions {
  readonly clock: Clock;
  /**
   * A socket that sends none of its buffered data for this long is closed, after at most twice this
   * time.
   */
  readonly answerMs: number;
  /** The limit on the total size of large responses. */
  readonly bytesMax: number;
  /**
   * A response is not evicted until it is this old, so only responses younger than this can take
   * the total above `bytesMax`.
   */
  readonly patienceMs: number;
}

interface Large {
  readonly socket: Socket;
  readonly bytes: number;
  readonly sinceMs: number;
}

export class UnreadAnswers {
  readonly #o: UnreadAnswersOptions;
  /**
   * The bytes that each socket had sent at the last check, or undefined if its buffer was empty.
   */
  readonly #sockets = new Map<Socket, number | undefined>();
  /** Oldest first. */
  readonly #large = new Set<Large>();
  #bytes = 0;
  #looks: Timer | undefined;

  constructor(o: UnreadAnswersOptions) {
    this.#o = o;
  }

  begin(): void {
    this.#looks = this.#o.clock.every(this.#o.answerMs, () => this.#look());
  }

  watch(socket: Socket): void {
    this.#sockets.set(socket, undefined);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      for (const each of this.#large) if (each.socket === socket) this.#forget(each);
    });
  }

  /**
   * Tracks a response. Returns the callback to call once it has been sent, or undefined if it needs
   * no tracking.
   */
  hold(socket: Socket, bytes: number): (() => void) | undefined {
    if (bytes <= smallBytesMax || socket.destroyed) return undefined;
    const answer: Large = { socket, bytes, sinceMs: this.#o.clock.nowMs() };
    this.#large.add(answer);
    this.#bytes += bytes;
    this.#makeRoom(answer.sinceMs);
    return () => this.#forget(answer);
  }

  get hasLarge(): boolean {
    return this.#large.size > 0;
  }

  #forget(answer: Large): void {
    if (this.#large.delete(answer)) this.#bytes -= answer.bytes;
  }

  #makeRoom(nowMs: number): void {
    const { bytesMax, patienceMs } = this.#o;
    for (const eldest of this.#large) {
      if (this.#bytes <= bytesMax || nowMs - eldest.sinceMs < patienceMs) return;
      eldest.socket.destroy();
      for (const each of this.#large) if (each.socket === eldest.socket) this.#forget(each);
    }
  }

  #look(): void {
    for (const [socket, leftBefore] of this.#sockets) {
      const waiting = socket.writableLength;
      const left = waiting === 0 ? undefined : socket.bytesWritten - waiting;
      if (left !== undefined && left === leftBefore) socket.destroy();
      else this.#sockets.set(socket, left);
    }
  }

  close(): void {
    this.#looks?.cancel();
  }
}
