/**
 * All that happens in a simulated world: one heap, ordered by time and by who asked first. What must
 * hold: one event at a time, with all that it set off by promises, before the next one begins; so the
 * same seed gives the same world.
 */

/** A process to which something happens: it may be gone by then, or have no time. */
interface Host {
  meets(planned: Planned): void;
}

export class Planned {
  readonly atUs: number;
  readonly order: number;
  readonly host: Host | undefined;
  /** Undefined: it was cancelled. */
  run: (() => void) | undefined;

  constructor(atUs: number, order: number, run: () => void, host: Host | undefined) {
    this.atUs = atUs;
    this.order = order;
    this.run = run;
    this.host = host;
  }

  cancel(): void {
    this.run = undefined;
  }
}

/** Runs what promises and nextTick have left to do, now: a turn of Node's own loop takes 5 times as long. */
const settle = (process as unknown as { _tickCallback(): void })._tickCallback;

/** Between two turns of the real loop, which others in this process need. */
const eventsOfTurn = 5_000;

const isBefore = (a: Planned, b: Planned): boolean =>
  a.atUs < b.atUs || (a.atUs === b.atUs && a.order < b.order);

/** Lets the world go on for a while, or until something is so. */
export type Until = (forUs: number, isOver?: () => boolean) => Promise<void>;

export class Events {
  /** The world whose events are running, for hooks on classes that all worlds share. */
  static running: Events | undefined;
  /** Called after each event, with all that it set off. */
  after: () => void = () => undefined;
  readonly #heap: Planned[] = [];
  #nowUs = 0;
  #order = 0;
  #count = 0;
  #digest = 0;

  /** Since the world began. */
  get nowUs(): number {
    return this.#nowUs;
  }

  get count(): number {
    return this.#count;
  }

  /** Of all that has happened, in its order. */
  get digest(): string {
    return (this.#digest >>> 0).toString(16).padStart(8, '0');
  }

  /** Something happened that another run of this seed has to repeat. */
  note(what: number): void {
    this.#digest = Math.imul(this.#digest ^ what, 0x01000193) ^ (this.#digest >>> 15);
  }

  in(delayUs: number, run: () => void, host?: Host): Planned {
    const atUs = this.#nowUs + Math.max(0, Math.round(delayUs));
    const planned = new Planned(atUs, (this.#order += 1), run, host);
    this.#add(planned);
    return planned;
  }

  /** Lets the world go on until a time, or until `isOver`. */
  async until(endUs: number, isOver: () => boolean = () => false): Promise<void> {
    let over = false;
    while (!over) {
      // Promises are settled from outside of any promise alone.
      over = await new Promise<boolean>((done, failed) => {
        setImmediate(() => {
          try {
            Events.running = this;
            done(this.#turn(endUs, isOver));
          } catch (error) {
            failed(error);
          } finally {
            Events.running = undefined;
          }
        });
      });
    }
  }

  #turn(endUs: number, isOver: () => boolean): boolean {
    for (let left = eventsOfTurn; left > 0; left -= 1) {
      if (isOver()) return true;
      const next = this.#heap[0];
      if (next === undefined || next.atUs > endUs) {
        this.#nowUs = endUs;
        return true;
      }
      this.#take();
      if (next.run === undefined) continue;
      this.#nowUs = next.atUs;
      this.#count += 1;
      this.note(next.atUs);
      if (next.host === undefined) next.run();
      else next.host.meets(next);
      settle();
      this.after();
    }
    return false;
  }

  #add(planned: Planned): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const above = (at - 1) >> 1;
      if (!isBefore(planned, heap[above]!)) break;
      heap[at] = heap[above]!;
      at = above;
    }
    heap[at] = planned;
  }

  #take(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= heap.length) break;
      if (below + 1 < heap.length && isBefore(heap[below + 1]!, heap[below]!)) below += 1;
      if (!isBefore(heap[below]!, last)) break;
      heap[at] = heap[below]!;
      at = below;
    }
    heap[at] = last;
  }
}
