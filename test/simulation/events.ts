/**
 * The event queue of a simulation: one heap, ordered by time and then by order of scheduling.
 *
 * Invariant: Each event runs to completion, including the promise callbacks that it triggers,
 * before the next one starts. The same seed therefore always gives the same run.
 */

/** The process that an event belongs to. It may have exited or be paused when the event is due. */
interface EventOwner {
  dispatch(event: ScheduledEvent): void;
}

export class ScheduledEvent {
  readonly atUs: number;
  readonly order: number;
  readonly host: EventOwner | undefined;
  /** Undefined if the event was cancelled. */
  run: (() => void) | undefined;

  constructor(atUs: number, order: number, run: () => void, owner: EventOwner | undefined) {
    this.atUs = atUs;
    this.order = order;
    this.run = run;
    this.host = owner;
  }

  cancel(): void {
    this.run = undefined;
  }
}

/**
 * Runs pending promise and nextTick callbacks immediately. Yielding to Node's event loop would take
 * five times as long.
 */
const drainMicrotasks = (process as unknown as { _tickCallback(): void })._tickCallback;

/**
 * How many events run before the simulation yields to the real event loop, which other code in this
 * process needs.
 */
const eventsPerBatch = 5_000;

const isBefore = (a: ScheduledEvent, b: ScheduledEvent): boolean =>
  a.atUs < b.atUs || (a.atUs === b.atUs && a.order < b.order);

/** Advances the simulation for the given time, or until the condition holds. */
export type Until = (durationUs: number, isOver?: () => boolean) => Promise<void>;

export class EventQueue {
  /** The queue whose events are running, if any. */
  static running: EventQueue | undefined;
  /** Called after each event and the callbacks that it triggered. */
  afterEach: () => void = () => undefined;
  /** The host of the process that ran last. */
  lastHost = 'no process';
  readonly #heap: ScheduledEvent[] = [];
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
  addToDigest(value: number): void {
    this.#digest = Math.imul(this.#digest ^ value, 0x01000193) ^ (this.#digest >>> 15);
  }

  schedule(delayUs: number, run: () => void, owner?: EventOwner): ScheduledEvent {
    const atUs = this.#nowUs + Math.max(0, Math.round(delayUs));
    const event = new ScheduledEvent(atUs, (this.#order += 1), run, owner);
    this.#push(event);
    return event;
  }

  /** Runs events until `endUs`, or until `isOver` returns true. */
  async until(endUs: number, isOver: () => boolean = () => false): Promise<void> {
    let isFinished = false;
    while (!isFinished) {
      // Microtasks can be drained only from outside a microtask, so each batch runs in
      // `setImmediate`.
      isFinished = await new Promise<boolean>((resolve, reject) => {
        setImmediate(() => {
          try {
            EventQueue.running = this;
            resolve(this.#runBatch(endUs, isOver));
          } catch (error) {
            reject(error);
          } finally {
            EventQueue.running = undefined;
          }
        });
      });
    }
  }

  #runBatch(endUs: number, isOver: () => boolean): boolean {
    for (let eventsLeft = eventsPerBatch; eventsLeft > 0; eventsLeft -= 1) {
      if (isOver()) return true;
      const next = this.#heap[0];
      if (next === undefined || next.atUs > endUs) {
        this.#nowUs = endUs;
        return true;
      }
      this.#pop();
      if (next.run === undefined) continue;
      this.#nowUs = next.atUs;
      this.#count += 1;
      this.addToDigest(next.atUs);
      if (next.host === undefined) next.run();
      else next.host.dispatch(next);
      drainMicrotasks();
      this.afterEach();
    }
    return false;
  }

  #push(event: ScheduledEvent): void {
    const heap = this.#heap;
    let index = heap.length;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (!isBefore(event, heap[parent]!)) break;
      heap[index] = heap[parent]!;
      index = parent;
    }
    heap[index] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
      if (!isBefore(heap[child]!, last)) break;
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = last;
  }
}
