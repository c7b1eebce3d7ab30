/** The types that users write to put a cluster of TypeScript nodes under `bisim fuzz`. */
import type { Runtime } from '../../base/runtime/runtime.ts';

/** How links behave. Every link is slow at times, whatever these settings say. */
export interface ClusterNetwork {
  /**
   * `fifo` is like TCP: messages arrive in order, and are lost only when a connection breaks.
   * `unordered` is like UDP. Default: `unordered`.
   */
  readonly order?: 'fifo' | 'unordered' | undefined;
  /** Default: true. */
  readonly loss?: boolean | undefined;
  /** Default: true for `unordered`, and false for `fifo`. */
  readonly duplication?: boolean | undefined;
  /** Default: true. */
  readonly partitions?: boolean | undefined;
}

/** What a node gets from Bisim when it starts. */
export interface NodeContext<Message> {
  readonly name: string;
  /** The names of the other nodes. */
  readonly peers: readonly string[];
  /** The node's persistent storage: the same map is passed again after a restart. */
  readonly disk: Map<string, unknown>;
  /** The node's virtual timers. They fire only if one of the cluster's `timers` fires them. */
  readonly runtime: Runtime;
  /** Passes the message by reference, so neither side may change it afterwards. */
  readonly send: (to: string, message: Message) => void;
}

/** Answers a client, at once or during a later event. Without an answer, the outcome is unknown. */
export interface ClientReply {
  /** A read passes the latest value written (null if none), or the list of all values in order. */
  readonly ok: (result?: number | null | readonly number[]) => void;
  /** Promises that the operation has had no effect, and never will. */
  readonly fail: () => void;
}

/** Returns `false`, and changes nothing, if the event does not apply to the node in its state. */
type Handler<Node, Args extends unknown[] = []> = (node: Node, ...args: Args) => unknown;

/**
 * Describes a cluster to `bisim fuzz`. Handlers other than `start` and `view` may be asynchronous, but
 * must not wait for real I/O. An event ends when none of the node's promises can continue.
 */
export interface Cluster<Node, Message = unknown> {
  readonly name: string;
  /**
   * The number of nodes, which are then called a, b, c and so on, or their names. The maximum is
   * nine. Default: 3.
   */
  readonly nodes?: number | readonly string[];
  readonly network?: 'fifo' | 'unordered' | ClusterNetwork;
  /** The properties to check: `raft`, `log`, `leases`, or the path of a spec relative to this file. */
  readonly rules?: string;
  start(context: NodeContext<Message>): Node;
  receive(node: Node, from: string, message: Message): unknown;
  /** Timers that fire in normal operation, such as a heartbeat. */
  readonly timers?: Readonly<Record<string, Handler<Node>>>;
  /** Timers that fire when a node suspects a failure, such as an election timeout. */
  readonly timeouts?: Readonly<Record<string, Handler<Node>>>;
  /** Submits a write. Each `value` is a new positive integer. */
  readonly write?: Handler<Node, [value: number, reply: ClientReply]>;
  /** Submits a linearizable read. */
  readonly read?: Handler<Node, [reply: ClientReply]>;
  /** Other rare events, such as a compaction of the log. */
  readonly faults?: Readonly<Record<string, Handler<Node>>>;
  /**
   * Proposes a change of membership, such as `addVoter`. `target` and `other` are different nodes, and
   * either may be this one. It must not refuse only because another change is pending. If the
   * library does not end a joint configuration by itself, the change `leaveJoint` must.
   */
  readonly changes?: Readonly<Record<string, Handler<Node, [target: string, other: string]>>>;
  /**
   * Promises that the other nodes serve while so many are down. By default any minority is tried,
   * and a failure is a violation only under the rules of a consensus protocol.
   */
  readonly tolerates?: number;
  /**
   * Whether a node may stay behind, or a call unanswered, until the next election. A timeout may then
   * fire at any node of a stuck cluster. Default: false.
   */
  readonly needsElections?: boolean;
  /** Whether the same seed and schedule give the same run. Default: true. */
  readonly repeatable?: boolean;
  /** Whether nodes crash. `start` is then called again with the same `disk`. Default: false. */
  readonly restarts?: boolean;
  /** Tells a node that its connection to `peer` broke and is open again. Only for `fifo`. */
  readonly reconnect?: Handler<Node, [peer: string]>;
  /** If set, a clock that all nodes share advances in steps of this size, as leases need. */
  readonly tickMs?: number;
  /** The node's state for the rules, as JSON. */
  view(node: Node): Readonly<Record<string, unknown>>;
  /** The fields of the view that must become equal on all nodes. Default: `applied`, else `commit`. */
  readonly converge?: readonly string[];
  /** The time limit for one event, after which the node counts as hung. Default: 5,000. */
  readonly stepMs?: number;
  /** Releases a node, at the end of a run or when it crashes. It must not save anything. */
  stop?(node: Node): unknown;
}

/** Defines a cluster. Returns its argument unchanged and exists for type checking. */
export function defineCluster<Node, Message = unknown>(
  cluster: Cluster<Node, Message>,
): Cluster<Node, Message> {
  return cluster;
}
