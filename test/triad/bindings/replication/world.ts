/**
 * The immutable state of a simulated Multi-Paxos group, for checking the code against
 * specs/replication/Replication.tla. The replicas run production code, while the network, clients,
 * clocks and crashes are simulated.
 */
import type { Ballot, ReplicaId } from '../../../../src/protocol/replication/ballot.ts';
import { noBallot } from '../../../../src/protocol/replication/ballot.ts';
import type { Command } from '../../../../src/protocol/replication/commandLog.ts';
import { noop } from '../../../../src/protocol/replication/commandLog.ts';
import type { Group, Message, State } from '../../../../src/protocol/replication/state.ts';
import type { Change } from '../../../../conformance/project/binding/network.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';

/**
 * The operation of a client call. 'cas' is a compare-and-set against `expected`, 'read' a
 * consistent read, and 'eventual' an eventually consistent one.
 */
export interface Op {
  readonly kind: 'put' | 'cas' | 'delete' | 'read' | 'eventual';
  readonly key: string;
  readonly expected: string;
}

/** The constants of a model, read once. */
export interface Model {
  readonly replicas: readonly ReplicaId[];
  readonly groups: Readonly<Record<ReplicaId, Group>>;
  readonly ballots: ReadonlyMap<number, Ballot>;
  readonly leader: ReplicaId | undefined;
  readonly calls: readonly string[];
  readonly ops: Readonly<Record<string, Op>>;
  /** The writes that are retried if no reply arrives. */
  readonly retriedCalls: ReadonlySet<TlaValue>;
  /** How many recent slots a leader deduplicates against. */
  readonly deduplicationWindow: number;
  readonly lease: number;
  readonly drift: number;
  /** For each replica, the replicas that its messages can reach. */
  readonly reachable: Readonly<Record<ReplicaId, readonly ReplicaId[]>>;
  /** If true, a write is durable within the step that makes it. */
  readonly atomicFsync: boolean;
  readonly suspendable: ReadonlySet<TlaValue>;
  /** The leaders that may hand over their leadership voluntarily. */
  readonly yielding: ReadonlySet<TlaValue>;
  readonly crashable: ReadonlySet<TlaValue>;
  /** The replicas whose commit slot may survive a crash. */
  readonly persistingCommit: ReadonlySet<TlaValue>;
  readonly crashLimit: number;
}

export interface CallState {
  /** 'taken' means that a leader has received the call but not yet answered it. */
  readonly status: 'idle' | 'invoked' | 'taken' | 'ok' | 'failed' | 'unknown';
  readonly since: number; // The length of `World.lin` at the invocation, or 0.
  readonly value: string;
  /** Whether an earlier attempt may still take effect. */
  readonly late: boolean;
}

export interface World {
  readonly model: Model;
  readonly msgs: readonly Message[];
  readonly calls: Readonly<Record<string, CallState>>;
  readonly lin: readonly Command[]; // The linearization: all committed commands, in order.
  readonly alive: Readonly<Record<ReplicaId, boolean>>;
  readonly crashes: number;
  readonly missed: Readonly<Record<ReplicaId, number>>; // The ticks that each clock has missed.
  /** Each replica's clock. The spec has none, and counts deadlines down instead. */
  readonly now: Readonly<Record<ReplicaId, number>>;
  readonly replicas: Readonly<Record<ReplicaId, State>>;
}

export type WorldChange = Change<World, State, Message>;

export const none = 'none';

export function valueWrittenBy({ kind }: Op, call: string): string | null {
  return kind === 'delete' ? null : call;
}

/** Decodes a command. The spec represents a write by the name of the call that made it. */
export function commandOf(model: Model, name: string): Command {
  const op = model.ops[name];
  return op === undefined
    ? noop
    : { kind: 'write', call: name, key: op.key, value: valueWrittenBy(op, name) };
}

export function ballotOf(model: Model, ballotNumber: number): Ballot {
  const ballot = model.ballots.get(ballotNumber);
  if (ballot === undefined) throw new Error(`the model has no ballot ${ballotNumber}`);
  return ballot;
}

export function replicaOf(world: World, r: ReplicaId): State {
  const state = world.replicas[r];
  if (state === undefined) throw new Error(`no replica ${r}`);
  return state;
}

export function nowOf(world: Pick<World, 'now'>, r: ReplicaId): number {
  return world.now[r] ?? 0;
}

export function callOf(world: World, c: string): CallState {
  const call = world.calls[c];
  if (call === undefined) throw new Error(`no call ${c}`);
  return call;
}

type Constants = Readonly<Record<string, TlaValue>>;

function setOf(constants: Constants, name: string): ReadonlySet<TlaValue> {
  const value = constants[name];
  if (!(value instanceof Set)) throw new TypeError(`${name} is not a set`);
  return value;
}

const modelCache = new WeakMap<object, Model>();

export function modelOf(constants: Constants): Model {
  let model = modelCache.get(constants);
  if (model === undefined) {
    model = readModel(constants);
    modelCache.set(constants, model);
  }
  return model;
}

function readModel(constants: Constants): Model {
  const replicas = ([...setOf(constants, 'Replica')] as string[]).sort();
  const storage = ([...setOf(constants, 'Storage')] as string[]).sort();
  const lease = Number(constants['Lease']);
  const drift = Number(constants['Drift']);
  const owner = constants['Owner'] as readonly string[];
  const ballots = new Map<number, Ballot>([[0, noBallot]]);
  for (const bal of setOf(constants, 'Ballot')) {
    const round = Number(bal);
    ballots.set(round, { epoch: 0, round, replica: owner[round - 1] ?? '' });
  }
  const brokenLinks = [...setOf(constants, 'Cut')] as (readonly [string, string])[];
  return {
    replicas,
    groups: Object.fromEntries(
      replicas.map((id) => [
        id,
        { id, members: replicas, storage, leaseMs: lease, driftMs: drift },
      ]),
    ),
    ballots,
    leader: constants['Leader'] === none ? undefined : String(constants['Leader']),
    calls: ([...setOf(constants, 'Call')] as string[]).sort(),
    ops: constants['Op'] as unknown as Readonly<Record<string, Op>>,
    retriedCalls: setOf(constants, 'Again'),
    deduplicationWindow: Number(constants['Memory']),
    lease,
    drift,
    reachable: mapByName(replicas, (from) =>
      replicas.filter((to) => to !== from && !brokenLinks.some(([p, q]) => p === from && q === to)),
    ),
    atomicFsync: constants['AtomicFsync'] === true,
    suspendable: setOf(constants, 'Suspendable'),
    yielding: setOf(constants, 'Yielding'),
    crashable: setOf(constants, 'Crashable'),
    persistingCommit: setOf(constants, 'Keeping'),
    crashLimit: Number(constants['CrashLimit']),
  };
}

/** Caches the result of `create` for the most recent model. */
export function perModel<T>(create: (model: Model) => T): (model: Model) => T {
  let cached: { readonly model: Model; readonly result: T } | undefined;
  return (model) => {
    if (cached?.model !== model) cached = { model, result: create(model) };
    return cached.result;
  };
}

/** Builds a record with an entry for each name. */
export function mapByName<T>(
  names: readonly string[],
  value: (name: string) => T,
): Readonly<Record<string, T>> {
  const record: Record<string, T> = {};
  for (const name of names) record[name] = value(name);
  return record;
}
