/**
 * Whether a node at the other end of a link is still there. What was sent before a network was cut the
 * system sends again ever more rarely, so that a link stays silent for as long again once the cut is
 * healed; one made anew works at once. So a node asks each of its links a few times a second, and who
 * hears it sends the same back. What must hold: a link that was cut before anything was answered on it is
 * given up, too; a node of the time before, which never answers, keeps its links ever longer; a process
 * that had no time itself blames nobody for that.
 */
import { ByteWriter } from '../../../world/bytes.ts';
import { writeMessage } from '../../replica/messageCodec.ts';

/** No group has this number: a node that does not know of it takes no notice. */
const pulseGroup = 2 ** 32 + 3;
const beatFrame = frameOf();

function frameOf(): Buffer {
  const to = new ByteWriter();
  writeMessage(to, pulseGroup, { type: 'question', from: '', number: 0 });
  return to.take();
}

/** Between two beats. */
export const beatMs = 500;
/** A link is given up after so many beats without an answer, and the next one after twice as many. */
const missedMin = 4;
const missedMax = 60;
const silentAfter = 2;
/** What was sent meanwhile takes its time on a slow network: so much of it a beat, up to a bound. */
const bytesOfBeat = 512 << 10;
const laterMax = 12;

/** Asks whoever is at the other end, or answers him. */
export const beat = (): Buffer => beatFrame;
export const isBeat = (frame: Buffer): boolean => frame.equals(beatFrame);

export class Pulse {
  readonly #leastPatience: number;
  /** Beats without an answer that a link is kept for. */
  #patience: number;
  #missed = 0;
  #sentBytes = 0;
  #hasAnswered = false;

  /** A leader that hears nobody gives up within `keptMs`, and needs its links to say so. */
  constructor(keptMs = 0) {
    this.#leastPatience = Math.min(missedMax, Math.max(missedMin, Math.ceil(keptMs / beatMs)));
    this.#patience = this.#leastPatience;
  }

  /** A link was made. */
  begin(): void {
    this.#missed = 0;
    this.#sentBytes = 0;
    this.#hasAnswered = false;
  }

  heard(): void {
    this.#patience = this.#leastPatience;
    this.begin();
    this.#hasAnswered = true;
  }

  /** It has answered on this link, and does no more: others may go on without this node before the link is given up. */
  get hasFallenSilent(): boolean {
    return this.#hasAnswered && this.#isMissed(silentAfter);
  }

  #isMissed(beats: number): boolean {
    return this.#missed > beats + Math.min(laterMax, Math.floor(this.#sentBytes / bytesOfBeat));
  }

  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  /** Counts one more beat; false: so many were not answered that the link is of no use. */
  next(): boolean {
    this.#missed += 1;
    if (!this.#isMissed(this.#patience)) return true;
    this.#patience = Math.min(missedMax, 2 * this.#patience);
    return false;
  }
}
