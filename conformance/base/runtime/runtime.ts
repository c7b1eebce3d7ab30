/** The public interface of the deterministic runtime. Types only, so that it costs nothing to load. */

/** Settings for the `deterministic` field of a running binding. */
export interface RuntimeOptions {
  /** The initial `Date.now()`. Default: 2030-01-01T00:00:00Z. */
  readonly now?: number;
  /**
   * Whether time jumps to the next timer when a call is waiting and nothing else can run. Disable it
   * if calls wait for real sockets, processes or native add-ons. Default: true.
   */
  readonly autoAdvance?: boolean;
  /**
   * Test servers to which the code may send, each as `'localhost:6379'`, a host, a URL or the path of
   * a Unix socket. Default: only scratch stores, external stores, and servers in the code's own thread.
   * `'process:git'` and `'thread'` let an action start such a child.
   */
  readonly servers?: readonly string[];
}

/** Controls time, scheduling and messages for one instance of a deterministic binding. */
export interface Runtime {
  /** Advances virtual time. Timers fire in order, and the effects of each finish before the next. */
  advance(ms: number): Promise<void>;
  /** Advances to the next timer and fires it. Returns false if there is none. */
  nextTimer(): boolean;
  /** Suspends the caller, so that the search of schedules can run other calls first. */
  pause(): Promise<void>;
  /**
   * Wraps an object with asynchronous methods, such as a database client. Each method call pauses
   * before it takes effect and again before it returns. There the search of schedules can run other
   * calls, make the method fail, or crash the caller.
   */
  interleave<T extends object>(target: T, options?: InterleaveOptions): T;
  /** Creates an in-memory network. Without `faults`, packets wait until the binding delivers them. */
  network<Body = unknown>(faults?: NetworkFaults): Network<Body>;
}

/** Options for {@link Runtime.interleave}. */
export interface InterleaveOptions {
  /** The methods that reach the store. The others are left as they are. Default: all. */
  readonly methods?: readonly string[];
  /**
   * Set this if the store answers through a socket, a thread or a native add-on. Its methods then
   * use the real clock, and virtual time stands still until they return. Default: false.
   */
  readonly external?: boolean;
  /**
   * Whether the objects with methods that the store hands out, such as the clients of a pool, are
   * wrapped too. Set it to false if their calls must not be interleaved. Default: true.
   */
  readonly handles?: boolean;
  /** Whether what the store passes to a callback is a handle too. Default: true unless `external`. */
  readonly callbacks?: boolean;
  /**
   * Set this if the store is one connection, whose replies arrive in the order of its requests.
   * Default: true for a Redis client, and otherwise false.
   */
  readonly ordered?: boolean;
}

/** Makes a network deliver packets by itself, in a seeded order. */
export interface NetworkFaults {
  /** The probability that a packet is lost. Default: 0. */
  readonly loss?: number;
  /** The probability that a packet arrives twice. Default: 0. */
  readonly duplication?: number;
  /** The longest delay in virtual milliseconds. Default: 0, so packets arrive within the step. */
  readonly maxDelayMs?: number;
}

/** A message in transit. The body is passed by reference. */
export interface Packet<Body> {
  readonly from: string;
  readonly to: string;
  readonly body: Body;
}

/** Handles a packet. `reply` sends a packet back to its sender. */
export type Receiver<Body> = (body: Body, reply: (body: Body) => void, from: string) => unknown;

/** An in-memory network that can lose, duplicate and reorder packets. */
export interface Network<Body> {
  /** The undelivered packets, oldest first. */
  readonly inFlight: readonly Packet<Body>[];
  /** Sets the receiver for an address. Packets for an address without one are lost. */
  listen(address: string, receiver: Receiver<Body>): void;
  /** Sends a packet. Replies go to `onReply` if it is given, and otherwise to the receiver of `from`. */
  send(from: string, to: string, body: Body, onReply?: Receiver<Body>): void;
  /** Delivers a packet. Returns false if it is not in flight or a partition blocks it. */
  deliver(packet: Packet<Body>): boolean;
  /** Loses a packet. Returns false if it is not in flight. */
  drop(packet: Packet<Body>): boolean;
  /** Adds a copy of a packet. Returns false if it is not in flight. */
  duplicate(packet: Packet<Body>): boolean;
  /** Blocks packets between `addresses` and all others, replacing any earlier partition. */
  partition(addresses: Iterable<string>): void;
  /** Removes the partition. */
  heal(): void;
}
