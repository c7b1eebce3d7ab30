/**
 * The immutable state of a simulated Multi-Paxos group whose membership changes, for checking the
 * code against specs/membership/Membership.tla. The replicas run production code, while the
 * network, clock, storage and crashes are simulated. An epoch is a period of fixed membership.
 */
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import type { State, Message } from '../../../../src/protocol/membership/state.ts';
import type { Ballot } from '../../../../src/protocol/replication/ballot.ts';
import { durable } from '../../../../src/protocol/replication/operators.ts';
import { noop } from '../../../../src/protocol/replication/commandLog.ts';
import type { Command } from '../../../../src/protocol/replication/commandLog.ts';

export type Constants = Readonly<Record<string, TlaValue>>;
export type ByReplica<T> = Readonly<Record<string, T>>;

/** A change of members that may be proposed: the epoch that it ends, and the new members. */
export interface Plan {
  readonly epoch: number;
  readonly members: readonly string[];
}

/** The constants of a model, read once. */
export interface Model {
  readonly replicas: readonly string[];
  /** The replicas that store items and may lead. The others keep only the log. */
  readonly storage: readonly string[];
  readonly zones: ByReplica<string>;
  readonly first: readonly string[]; // The members of the first epoch.
  /** For each ballot number, the only replica that may lead that ballot. */
  readonly owners: ReadonlyMap<number, string>;
  readonly rounds: number; // Greater than any round within an epoch.
  readonly leader: string;
  readonly calls: readonly string[];
  readonly plans: Readonly<Record<string, Plan>>;
  readonly lease: number;
  readonly brokenLinks: ReadonlySet<string>; // The broken links, as `from>to`.
  readonly renewing: ReadonlySet<string>; // The leaders that may renew their lease.
  readonly persistingCommit: ReadonlySet<string>; // The replicas that may persist their commit index.
  readonly crashable: ReadonlySet<string>;
  readonly crashLimit: number;
  /** If true, a write is durable within the step that makes it, as in the spec. */
  readonly atomicFsync: boolean;
}

export interface World {
  readonly model: Model;
  readonly msgs: readonly Message[];
  /** The client calls that a leader has appended to its log. */
  readonly made: readonly string[];
  readonly lin: readonly Command[]; // The linearization: all committed commands, in order.
  readonly alive: ByReplica<boolean>;
  readonly crashes: number;
  /** The clock that all replicas share. The spec has none, and counts deadlines down instead. */
  readonly now: number;
  readonly replicas: ByReplica<State>;
  /**
   * The last slot that each replica's storage has persisted as chosen. The log separately implies
   * that the slots before an epoch are chosen.
   */
  readonly stored: ByReplica<number>;
}

export function lookUp<T>(record: ByReplica<T>, r: string): T {
  const value = record[r];
  if (value === undefined) throw new Error(`no replica ${r}`);
  return value;
}

export function mapByName<T>(names: readonly string[], value: (name: string) => T): ByReplica<T> {
  return Object.fromEntries(names.map((name) => [name, value(name)]));
}

/** Returns the number of slots that a replica durably knows to be chosen. */
export function durableCommitOf(world: World, r: string): number {
  const state = lookUp(world.replicas, r);
  const { epoch } = durable(state).promised;
  const opened = epoch === state.epoch ? state.opened : epochStartSlot(world.lin, epoch);
  return Math.max(lookUp(world.stored, r), opened);
}

function epochStartSlot(lin: readonly Command[], epoch: number): number {
  return 1 + lin.findIndex((entry) => entry.kind === 'reconfigure' && entry.epoch === epoch - 1);
}

/** Returns the elements of a set in sorted order. */
export function sortedNames(set: TlaValue | undefined): readonly string[] {
  return [...(set as ReadonlySet<string>)].sort();
}

const modelCache = new WeakMap<object, Model>();

export function modelOf(constants: Constants): Model {
  let model = modelCache.get(constants);
  if (model === undefined) modelCache.set(constants, (model = readModel(constants)));
  return model;
}

function readModel(constants: Constants): Model {
  const plans = constants['Plan'] as Readonly<Record<string, Constants>>;
  const cut = constants['Cut'] as unknown as ReadonlySet<readonly [string, string]>;
  return {
    replicas: sortedNames(constants['Replica']),
    storage: sortedNames(constants['Storage']),
    zones: constants['Zone'] as ByReplica<string>,
    first: sortedNames(constants['First']),
    owners: constants['Owner'] as unknown as ReadonlyMap<number, string>,
    rounds: constants['Rounds'] as number,
    leader: constants['Leader'] as string,
    calls: sortedNames(constants['Call']),
    plans: Object.fromEntries(
      Object.entries(plans).map(([name, { epoch, members }]) => [
        name,
        { epoch: epoch as number, members: sortedNames(members) },
      ]),
    ),
    lease: constants['Lease'] as number,
    brokenLinks: new Set([...cut].map(([from, to]) => `${from}>${to}`)),
    renewing: new Set(sortedNames(constants['Renewing'])),
    persistingCommit: new Set(sortedNames(constants['Keeping'])),
    crashable: new Set(sortedNames(constants['Crashable'])),
    crashLimit: constants['CrashLimit'] as number,
    atomicFsync: true,
  };
}

/**
 * Decodes a ballot number, epoch * Rounds + round. The ballot with which an epoch starts has no
 * owner.
 */
export function ballotOf(model: Model, ballotNumber: number): Ballot {
  const [epoch, round] = [Math.floor(ballotNumber / model.rounds), ballotNumber % model.rounds];
  return { epoch, round, replica: model.owners.get(ballotNumber) ?? '' };
}

export function ballotNumberOf(model: Model, ballot: Ballot): number {
  return ballot.epoch * model.rounds + ballot.round;
}

/** Returns the storage replicas among `members`. Only they may lead. */
export function storageOf(model: Model, members: readonly string[]): readonly string[] {
  return members.filter((member) => model.storage.includes(member));
}

/**
 * Decodes a command, which the spec represents by the name of a call, of a plan, or of the no-op.
 */
export function commandOf(model: Model, name: string): Command {
  const plan = model.plans[name];
  if (plan !== undefined) {
    const { epoch, members } = plan;
    return { kind: 'reconfigure', epoch, members, storage: storageOf(model, members) };
  }
  return name === 'noop' ? noop : { kind: 'write', call: name, key: 'k', value: name };
}

/** Returns the spec's name for a command, or a record if the model has no such command. */
export function commandNameOf(model: Model, command: Command): TlaValue {
  if (command.kind === 'noop') return 'noop';
  if (command.kind === 'write') return command.call;
  const { epoch, members, storage } = command;
  const name = Object.keys(model.plans).find((p) => {
    const plan = model.plans[p]!;
    return plan.epoch === epoch && plan.members.join() === members.join();
  });
  const hasSameStorage = storage.join() === storageOf(model, members).join();
  return name !== undefined && hasSameStorage ? name : { epoch, members: [...members, ...storage] };
}

/** Returns the time remaining until a deadline. */
export function timeRemaining(untilMs: number, now: number): number {
  return Math.max(0, untilMs - now);
}
