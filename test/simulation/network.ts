/**
 * The simulated network. Connections behave like TCP:
 * - Frames arrive whole and in order, or the connection closes.
 * - A lost frame is retransmitted, and delays all frames behind it.
 * - A partition is noticed only by sending, and its effect outlasts it because of backoff.
 * - A machine that loses power does not close its connections.
 * - Frames sent before a connection closed may arrive after a new one has replaced it.
 */
import { crc32 } from 'node:zlib';
import type { Address, Link, LinkEvents, Listener, Wire } from '../../src/world/wire.ts';
import type { Flight } from './diagram.ts';
import type { Events } from './events.ts';
import type { ProcessLife } from './processLife.ts';
import type { SeededRandom } from './seededRandom.ts';
import { Traps } from './traps.ts';

export interface NetworkTimes {
  readonly delayUs: number;
  /** The mean random delay that is added to `delayUs`. */
  readonly jitterUs: number;
  /** The probability that a transmission is lost and must be repeated. */
  readonly lost: number;
  /** Extra latency to and from the control plane. */
  readonly farUs?: number;
}

/** A frame that has crossed the network and has not been read yet. */
export interface Arrival {
  readonly from: string;
  readonly to: string;
  /** Identifies one direction of one connection. */
  readonly link: object;
  readonly frame: Buffer;
  /** Passes a frame to the receiving end of that connection. It may be called any number of times. */
  readonly deliver: (frame: Buffer) => void;
}

/** Takes over the decision whether and when frames are delivered. */
export interface Interceptor {
  arrived(arrival: Arrival): void;
  refusesConnection(from: string, to: string): boolean;
}

/** Observes the frames that one end of a connection sends, and those that it is about to read. */
export interface Tap {
  readonly sent: (frame: Buffer) => void;
  readonly read: (frame: Buffer) => void;
}

/** The initial retransmission timeout, which doubles with each attempt. */
const againUs = 200_000;
const againUsMax = 120_000_000;
const connectUs = 1_500_000;
const unsentBytesMax = 64 << 20;

interface Door {
  readonly life: ProcessLife;
  readonly events: LinkEvents;
}

const nameOf = ({ host, port }: Address): string => `${host}:${port}`;
const failure = (code: string): Error => Object.assign(new Error(code), { code });
/** These errors are created once, because nodes dial an unreachable peer ten times a second. */
const refused = failure('ECONNREFUSED');
const timedOut = failure('ETIMEDOUT');

/** One direction of a connection. */
class Way {
  readonly #network: Network;
  readonly #from: string;
  readonly #to: string;
  readonly #frames: { readonly dueUs: number; take: () => void }[] = [];
  readonly #next = (): void => this.#bring();
  #lastUs = 0;
  #againUs = againUs;
  /** `due` means that the channel is held and a frame is waiting to be delivered. */
  #held: 'no' | 'yes' | 'due' = 'no';

  constructor(network: Network, from: string, to: string) {
    this.#network = network;
    this.#from = from;
    this.#to = to;
  }

  send(take: () => void): void {
    const { events } = this.#network;
    const delayUs = this.#network.delayUs(this.#from, this.#to);
    const dueUs = Math.max(this.#lastUs, events.nowUs + delayUs);
    this.#lastUs = dueUs;
    this.#frames.push({ dueUs, take });
    if (this.#frames.length === 1) events.in(dueUs - events.nowUs, this.#next);
  }

  /** Drops all frames that are still in flight. */
  lose(): void {
    for (const frame of this.#frames) frame.take = () => undefined;
  }

  /** Holds back all frames until the returned function is called. */
  hold(): () => void {
    this.#held = 'yes';
    return () => {
      if (this.#held === 'due') this.#network.events.in(0, this.#next);
      this.#held = 'no';
    };
  }

  #bring(): void {
    const { events } = this.#network;
    if (this.#held !== 'no') {
      this.#held = 'due';
      return;
    }
    if (this.#network.isCut(this.#from, this.#to)) {
      events.in(this.#againUs, this.#next);
      this.#againUs = Math.min(againUsMax, 2 * this.#againUs);
      return;
    }
    this.#againUs = againUs;
    this.#frames[0]?.take();
    this.#frames.shift();
    const [after] = this.#frames;
    if (after !== undefined) events.in(after.dueUs - events.nowUs, this.#next);
  }
}

class End implements Link {
  readonly remote: string;
  readonly life: ProcessLife;
  tap: Tap | undefined;
  readonly #network: Network;
  readonly #events: LinkEvents;
  readonly #way: Way;
  #other: End | undefined;
  #heard: ((content: Buffer) => void) | undefined;
  #unsentBytes = 0;
  #reason: string | undefined;
  #closed = false;

  constructor(network: Network, life: ProcessLife, events: LinkEvents, remote: string) {
    this.#network = network;
    this.life = life;
    this.#events = events;
    this.remote = remote;
    this.#way = new Way(network, life.host, remote);
  }

  joined(other: End): void {
    this.#other = other;
  }

  isOf(events: LinkEvents): boolean {
    return this.#events === events;
  }

  /** Completes the dialler's connection attempt. This must precede any frame in this direction. */
  accepted(answered: () => void): void {
    this.#way.send(() => this.#other!.life.now(answered));
  }

  send(content: Uint8Array): boolean {
    if (this.#closed || this.life.ended || this.#unsentBytes > unsentBytesMax) return false;
    const frame = Buffer.from(content);
    const sentUs = this.#network.events.nowUs;
    this.#unsentBytes += frame.length;
    this.tap?.sent(frame);
    this.#network.traps.passed({ host: this.life.host, remote: this.remote }, true, frame);
    this.#way.send(() => {
      this.#unsentBytes -= frame.length;
      this.#network.flew?.({ from: this.life.host, to: this.remote, sentUs, frame });
      const deliver = (content: Buffer): void => this.#other!.take(content);
      const { interceptor } = this.#network;
      if (interceptor === undefined) deliver(frame);
      else
        interceptor.arrived({ from: this.life.host, to: this.remote, link: this, frame, deliver });
    });
    return true;
  }

  heardBy(frame: (content: Buffer) => void): void {
    this.#heard = frame;
  }

  close(reason?: string): void {
    this.#reason ??= reason;
    this.#hangUp();
  }

  /**
   * Called when the process exits. If `tells` is set, its machine is still up and closes the
   * connection.
   */
  vanish(tells: boolean): void {
    this.#closed = true;
    if (tells) this.#way.send(() => this.#other!.ended());
    else this.#way.lose();
  }

  #hangUp(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#way.send(() => this.#other!.ended());
    this.life.in(1, () => this.#events.closed(this, this.#reason));
    this.#network.forget(this);
  }

  /** Handles a frame that has arrived at this end. */
  take(frame: Buffer): void {
    this.#network.traps.passed({ host: this.life.host, remote: this.remote }, false, frame);
    // This end is closed, so the sender gets a reset.
    if (this.#closed || this.life.ended) return this.#way.send(() => this.#other!.ended());
    this.life.now(() => {
      if (this.#closed) return;
      this.#network.events.note(crc32(frame));
      this.tap?.read(frame);
      if (this.#heard === undefined) this.#events.frame(frame, this);
      else this.#heard(frame);
    });
  }

  /** Resets the connection. Frames in flight are lost, and both ends see it close. */
  breaks(): void {
    for (const end of [this, this.#other!]) {
      end.#way.lose();
      end.life.now(() => end.#hangUp());
    }
  }

  /**
   * Closes only this end. The frames that it has sent arrive when the returned function is called.
   */
  strands(): () => void {
    this.life.now(() => this.#hangUp());
    return this.#way.hold();
  }

  /** Called when the other end has closed. */
  ended(): void {
    this.life.now(() => this.#hangUp());
  }
}

export class Network {
  readonly events: Events;
  readonly #random: SeededRandom;
  readonly #doors = new Map<string, Door>();
  readonly #ends = new Map<ProcessLife, Set<End>>();
  /** The ends that initiated their connections. */
  readonly #dialled = new WeakSet<End>();
  /** The number of active cuts in each direction, keyed by `from to`. */
  readonly #cuts = new Map<string, number>();
  /** Machines that are powered off. They send no response at all, not even a refusal. */
  readonly off = new Set<string>();
  readonly traps = new Traps();
  /** Called for every frame when it arrives. */
  flew: ((flight: Omit<Flight, 'arrivedUs'>) => void) | undefined;
  interceptor: Interceptor | undefined;
  /** Returns the taps of a new connection: that of the dialler, then that of the listener. */
  tap: ((dialler: ProcessLife, host: string) => readonly [Tap, Tap] | undefined) | undefined;
  readonly calm: NetworkTimes;
  times: NetworkTimes;

  constructor(events: Events, random: SeededRandom, times: NetworkTimes) {
    this.events = events;
    this.#random = random;
    this.calm = times;
    this.times = times;
  }

  /** Returns the random delay of one frame, including retransmissions. */
  delayUs(from: string, to: string): number {
    const { delayUs, jitterUs, lost, farUs = 0 } = this.times;
    const isFar = from === 'control' || to === 'control';
    let delay = delayUs + this.#random.around(jitterUs) + (isFar ? farUs : 0);
    for (let again = againUs; this.#random.chance(lost); again *= 2) delay += again;
    return delay;
  }

  isCut(from: string, to: string): boolean {
    return this.off.has(to) || (this.#cuts.get(`${from} ${to}`) ?? 0) > 0;
  }

  /** Cuts one direction between two hosts, and returns a function that heals the cut. */
  cut(from: string, to: string): () => void {
    const way = `${from} ${to}`;
    this.#cuts.set(way, (this.#cuts.get(way) ?? 0) + 1);
    return () => this.#cuts.set(way, (this.#cuts.get(way) ?? 0) - 1);
  }

  /** Resets all connections of a host, as when a firewall loses its state. */
  reset(host: string): boolean {
    const ends = this.#endsOn(host);
    for (const end of ends) end.breaks();
    return ends.length > 0;
  }

  /**
   * Closes the `from` side of the connections that it dialled to `to`, and holds back the frames in
   * flight. Returns a function that releases them.
   */
  strand(from: string, to: string): () => void {
    const ends = this.#endsOn(from).filter((end) => end.remote === to && this.#dialled.has(end));
    const held = ends.map((end) => end.strands());
    return () => held.forEach((letCome) => letCome());
  }

  #endsOn(host: string): readonly End[] {
    return [...this.#ends].flatMap(([life, all]) => (life.host === host ? [...all] : []));
  }

  /** Sends a message without retransmission, so it is lost if the direction is cut. */
  once(from: string, to: string, come: () => void): void {
    this.events.in(this.delayUs(from, to), () => {
      if (!this.isCut(from, to)) come();
    });
  }

  forget(end: End): void {
    this.#ends.get(end.life)?.delete(end);
  }

  #endOf(life: ProcessLife, events: LinkEvents, remote: string): End {
    const end = new End(this, life, events, remote);
    let ends = this.#ends.get(life);
    if (ends === undefined) {
      this.#ends.set(life, (ends = new Set()));
      life.atEnd((tells) => {
        for (const each of this.#ends.get(life) ?? []) each.vanish(tells);
        this.#ends.delete(life);
      });
    }
    ends.add(end);
    return end;
  }

  /** Returns the network interface of one process. */
  wireOf(life: ProcessLife): Wire {
    return {
      listen: async (address, events) => this.#listen(life, address, events),
      connect: (address, events) =>
        new Promise((done, failed) => {
          let isLate = false;
          const late = life.in(connectUs, () => {
            isLate = true;
            failed(timedOut);
          });
          this.#dial(life, address, events, (answer) => {
            late.cancel();
            if (answer instanceof Error) failed(answer);
            else if (isLate) answer.close();
            else done(answer);
          });
        }),
    };
  }

  #listen(life: ProcessLife, address: Address, events: LinkEvents): Listener {
    const name = nameOf(address);
    const before = this.#doors.get(name);
    if (before !== undefined && !before.life.ended) throw failure('EADDRINUSE');
    const door: Door = { life, events };
    this.#doors.set(name, door);
    return {
      address,
      close: async () => {
        if (this.#doors.get(name) === door) this.#doors.delete(name);
        for (const end of this.#ends.get(life) ?? []) if (end.isOf(events)) end.close();
      },
    };
  }

  #dial(
    life: ProcessLife,
    address: Address,
    events: LinkEvents,
    answered: (answer: End | Error) => void,
  ): void {
    const there = new Way(this, life.host, address.host);
    const back = new Way(this, address.host, life.host);
    there.send(() => {
      const door = this.#doors.get(nameOf(address));
      const isRefused = this.interceptor?.refusesConnection(life.host, address.host) === true;
      if (door === undefined || door.life.ended || isRefused) {
        back.send(() => life.now(() => answered(refused)));
        return;
      }
      const far = this.#endOf(door.life, door.events, life.host);
      const near = this.#endOf(life, events, address.host);
      this.#dialled.add(near);
      [near.tap, far.tap] = this.tap?.(life, address.host) ?? [];
      near.joined(far);
      far.joined(near);
      far.accepted(() => answered(near));
      if (life.ended) near.vanish(true);
    });
  }
}
