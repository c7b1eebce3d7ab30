/** An in-memory network, driven either by the binding's actions or by seeded faults. */
import { isDeepStrictEqual } from 'node:util';
import type { Network, NetworkFaults, Packet, Receiver } from './runtime.ts';

/** The parts of the runtime that automatic delivery needs. */
interface DeliveryScheduler {
  random(): number;
  /** Runs the callback after the delay, in a seeded order among others that are due. */
  schedule(callback: () => void, ms: number, route: string): void;
}

interface Entry<Body> {
  readonly packet: Packet<Body>;
  /** Set for a reply, which goes to this callback instead of the address's receiver. */
  readonly receiver: Receiver<Body> | undefined;
  readonly onReply: Receiver<Body> | undefined;
}

export class MemoryNetwork<Body> implements Network<Body> {
  readonly #entries: Entry<Body>[] = [];
  readonly #receivers = new Map<string, Receiver<Body>>();
  /** One side of the current partition. Packets between it and any other address are blocked. */
  #isolated: ReadonlySet<string> = new Set();
  readonly #scheduler: DeliveryScheduler;
  readonly #faults: NetworkFaults | undefined;

  constructor(scheduler: DeliveryScheduler, faults: NetworkFaults | undefined) {
    this.#scheduler = scheduler;
    this.#faults = faults;
    if (faults !== undefined) checkFaults(faults);
  }

  get inFlight(): readonly Packet<Body>[] {
    return this.#entries.map(({ packet }) => packet);
  }

  listen(address: string, receiver: Receiver<Body>): void {
    this.#receivers.set(address, receiver);
  }

  send(from: string, to: string, body: Body, onReply?: Receiver<Body>): void {
    this.#post({ packet: { from, to, body }, receiver: undefined, onReply });
  }

  deliver(packet: Packet<Body>): boolean {
    const entry = this.#find(packet);
    if (entry === undefined || this.#isBlocked(entry)) return false;
    this.#remove(entry);
    this.#receive(entry);
    return true;
  }

  drop(packet: Packet<Body>): boolean {
    const entry = this.#find(packet);
    return entry !== undefined && this.#remove(entry);
  }

  duplicate(packet: Packet<Body>): boolean {
    const entry = this.#find(packet);
    if (entry !== undefined) this.#enqueue(entry);
    return entry !== undefined;
  }

  partition(addresses: Iterable<string>): void {
    this.#isolated = new Set(addresses);
  }

  heal(): void {
    this.#isolated = new Set();
  }

  #post(entry: Entry<Body>): void {
    const { loss = 0, duplication = 0 } = this.#faults ?? {};
    if (loss > 0 && this.#scheduler.random() < loss) return;
    this.#enqueue(entry);
    if (duplication > 0 && this.#scheduler.random() < duplication) this.#enqueue(entry);
  }

  #enqueue(template: Entry<Body>): void {
    const entry = { ...template, packet: { ...template.packet } };
    this.#entries.push(entry);
    if (this.#faults === undefined) return;
    const { maxDelayMs = 0 } = this.#faults;
    const arrive = (): void => {
      if (this.#remove(entry) && !this.#isBlocked(entry)) this.#receive(entry);
    };
    const delayMs = Math.floor(this.#scheduler.random() * (maxDelayMs + 1));
    this.#scheduler.schedule(arrive, delayMs, `from ${entry.packet.from} to ${entry.packet.to}`);
  }

  #receive({ packet: { from, to, body }, receiver, onReply }: Entry<Body>): void {
    const reply = (replyBody: Body): void =>
      this.#post({
        packet: { from: to, to: from, body: replyBody },
        receiver: onReply,
        onReply: undefined,
      });
    (receiver ?? this.#receivers.get(to))?.(body, reply, from);
  }

  #find(wanted: Packet<Body>): Entry<Body> | undefined {
    return (
      this.#entries.find(({ packet }) => packet === wanted) ??
      this.#entries.find(({ packet }) => isDeepStrictEqual(packet, wanted))
    );
  }

  #remove(entry: Entry<Body>): boolean {
    const index = this.#entries.indexOf(entry);
    if (index >= 0) this.#entries.splice(index, 1);
    return index >= 0;
  }

  #isBlocked({ packet: { from, to } }: Entry<Body>): boolean {
    return this.#isolated.has(from) !== this.#isolated.has(to);
  }
}

function checkFaults({ loss = 0, duplication = 0, maxDelayMs = 0, ...rest }: NetworkFaults): void {
  const [unknownFault] = Object.keys(rest);
  if (unknownFault !== undefined)
    throw new TypeError(
      `unknown network fault ${unknownFault}; use loss, duplication or maxDelayMs`,
    );
  for (const [name, value] of Object.entries({ loss, duplication })) {
    if (!(value >= 0 && value <= 1))
      throw new RangeError(`${name} must be a probability from 0 to 1, not ${value}`);
  }
  if (!Number.isSafeInteger(maxDelayMs) || maxDelayMs < 0)
    throw new RangeError(`maxDelayMs must be a non-negative integer, not ${maxDelayMs}`);
}
