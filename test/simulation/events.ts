/**
 * The event queue of a simulation: one heap, ordered by time and then by order of scheduling.
 *
 * Invariant: Each event runs to completion, including the promise callbacks that it triggers,
 * before the next one starts. The same seed therefore always gives the same run.
 */

/** The process that an event belongs to. It may have exited or be paused when the event is due. */
interface Host {
  meets(planned: Planned): void;
}

export class Planned {
  readonly atUs: number;
  readonly order: number;
  readonly host: Host | undefined;
  /** Undefined if the event was cancelled. */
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

/**
 * Runs pending promise and nextTick callbacks immediately. Yielding to Node's event loop would take
 * five times as long.
 */
const settle = (process as unknown as { _tickCallback(): void })._tickCallback;

/**
 * How many events run before the simulation yields to the real event loop, which other code in this
 * process needs.
 */
const eventsOfTurn = 5_000;

const isBefore = (a: Planned, b: Planned): boolean =>
  a.atUs < b.atUs || (a.atUs === b.atUs && a.order < b.order);

/** Advances the simulation for the given time, or until the condition holds. */
export type Until = (forUs: number, isOver?: () => boolean) => Promise<void>;

export class Events {
  /** The queue whose events are running. Hooks on classes that all simulations share use it. */
  static running: Events | undefined;
  /** Called after each event and the callbacks that it triggered. */
  after: () => void = () => undefined;
  readonly #heap: Planned[] = [];
  #nowUs = 0;
  #order = 0;
  #count = 0;
  #digest = 0;

  /** The simulated time since the start. */
  get nowUs(): number {
    return this.#nowUs;
  }

  get count(): number {
    return this.#count;
  }

  /** A hash of everything that has happened, in order. */
  get digest(): string {
    return (this.#digest >>> 0).toString(16).padStart(8, '0');
  }

  /** Mixes a value into the digest. Another run of the same seed must produce the same values. */
  note(what: number): void {
    this.#digest = Math.imul(this.#digest ^ what, 0x01000193) ^ (this.#digest >>> 15);
  }

  in(delayUs: number, run: () => void, host?: Host): Planned {
    const atUs = this.#nowUs + Math.max(0, Math.round(delayUs));
    const planned = new Planned(atUs, (this.#order += 1), run, host);
    this.#add(planned);
    return planned;
  }

  /** Runs events until `endUs`, or until `isOver` returns true. */
  async until(endUs: number, isOver: () => boolean = () => false): Promise<void> {
    let over = false;
    while (!over) {
      // Microtasks can be drained only from outside a microtask, so each batch runs in
      // `setImmediate`.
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
