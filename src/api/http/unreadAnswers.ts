/**
 * Answers that are written and have not left, since their clients do not read. What must hold: none stays
 * for ever; large ones are bounded together; a small one costs neither a timer nor a record.
 */
import type { Socket } from 'node:net';
import type { Clock, Timer } from '../../world/clock.ts';

/** The system takes so much at once, whether or not anybody reads. */
const smallBytesMax = 64 << 10;

export interface UnreadAnswersOptions {
  readonly clock: Clock;
  /** An answer has so long to leave, and twice that at most. */
  readonly answerMs: number;
  /** Of all large ones together. */
  readonly bytesMax: number;
  /** Nobody has to make room before: more than `bytesMax` is only what was answered in so long. */
  readonly patienceMs: number;
}

interface Large {
  readonly socket: Socket;
  readonly bytes: number;
  readonly sinceMs: number;
}

export class UnreadAnswers {
  readonly #o: UnreadAnswersOptions;
  /** How much had left each at the last look; undefined: nothing waited then. */
  readonly #sockets = new Map<Socket, number | undefined>();
  /** The eldest first. */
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

  /** Gives what is to be called when the answer has left; undefined: it is not counted. */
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
