/**
 * Converts a `World` to the variables of specs/replication/Replication.tla, which documents each of
 * them. Parts that do not depend on a clock are cached by the identity of the code's value.
 */
import { memo } from '../../../conformance/value/value.ts';
import type { TlaValue } from '../../../conformance/value/value.ts';
import type { Ballot } from '../../../src/protocol/replication/ballot.ts';
import type { Command, CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import type {
  Grant,
  Image,
  Message,
  State,
  UnsyncedWrite,
  PendingReply,
} from '../../../src/protocol/replication/state.ts';
import { remainingLease } from './network.ts';
import type { Part } from './partInterner.ts';
import { PartInterner } from './partInterner.ts';
import type { Op, World } from './world.ts';
import { none, nowOf, valueWrittenBy } from './world.ts';

type View = Readonly<Record<string, TlaValue>>;

export function viewOfValue(value: string | null): string {
  return value ?? none;
}

/**
 * A write that matches its call is shown as the call's name. Any other write is shown as a record,
 * so that it differs from the spec.
 */
function viewOfCommand(ops: Readonly<Record<string, Op>>, command: Command): TlaValue {
  if (command.kind !== 'write') return command.kind;
  const { call, key, value } = command;
  const op = ops[call];
  if (op?.key === key && value === valueWrittenBy(op, call)) return call;
  return { call, key, value: viewOfValue(value) };
}

function viewOfGrants(grants: readonly Grant[], now: number): TlaValue {
  const unexpired = grants.filter((grant) => grant.untilMs > now);
  return new Set(
    unexpired.map((grant) => ({ bal: grant.ballot.round, left: grant.untilMs - now })),
  );
}

function bal(ballot: Ballot): number {
  return ballot.round;
}

/** Creates the view functions of one model, whose calls give the commands their names. */
export function createViews(ops: Readonly<Record<string, Op>>) {
  const command = (c: Command) => viewOfCommand(ops, c);
  const log = memo((l: CommandLog): TlaValue => l.slice(1).map(command));
  const image = (i: Image): TlaValue => ({
    promised: bal(i.promised),
    logBallot: bal(i.logBallot),
    log: log(i.log),
  });
  const untimedMessage = memo((m: Message): TlaValue => {
    switch (m.type) {
      case 'prepare':
        return { type: m.type, bal: bal(m.ballot), commit: m.commit };
      case 'relinquish':
        return { type: m.type, bal: bal(m.ballot) };
      case 'promise':
        return {
          type: m.type,
          bal: bal(m.ballot),
          from: m.from,
          logBallot: bal(m.logBallot),
          start: m.start,
          entries: m.entries.map(command),
          grants: new Set(m.grants.map((g) => ({ bal: bal(g.ballot), left: g.leftMs }))),
        };
      case 'join':
        return {
          type: m.type,
          bal: bal(m.ballot),
          to: m.to,
          start: m.start,
          entries: m.entries.map(command),
        };
      case 'accept':
        return { type: m.type, bal: bal(m.ballot), slot: m.slot, cmd: command(m.command) };
      case 'accepted':
        return { type: m.type, bal: bal(m.ballot), from: m.from, length: m.length };
      case 'commit':
        return { type: m.type, bal: bal(m.ballot), slot: m.slot };
      default:
        throw new TypeError(`${m.type} depends on a clock`);
    }
  });
  const message = (world: World, m: Message): TlaValue => {
    if (m.type === 'renew')
      return { type: m.type, bal: bal(m.ballot), left: remainingLease(world, m) };
    if (m.type === 'grant') {
      return { type: m.type, bal: bal(m.ballot), from: m.from, left: remainingLease(world, m) };
    }
    return untimedMessage(m);
  };
  const unsynced = memo((writes: readonly UnsyncedWrite[]): TlaValue =>
    writes.map((write) => ({
      was: image(write.was),
      send: new Set(write.send.map((output) => untimedMessage(output.message))),
    })),
  );
  const votes = memo((promises: State['votes']): TlaValue => new Set(promises.map(untimedMessage)));
  const lin = memo((commands: readonly Command[]): TlaValue => commands.map(command));
  return { command, log, message, unsynced, votes, lin, interner: new PartInterner() };
}

type Views = ReturnType<typeof createViews>;
const viewsOfModel = new WeakMap<object, Views>();

function views(world: World): Views {
  let cached = viewsOfModel.get(world.model);
  if (cached === undefined) {
    cached = createViews(world.model.ops);
    viewsOfModel.set(world.model, cached);
  }
  return cached;
}

type Variable = (typeof replicaVariables)[number];
interface ReplicaView {
  readonly now: number;
  readonly parts: readonly Part[];
}
const replicaViews = new WeakMap<State, ReplicaView>();

function partOfCounts(v: Views, members: readonly string[], c: State['held'], now: number): Part {
  let key = '';
  for (const q of members) key += `${Math.max(0, (c[q] ?? 0) - now)},`;
  return v.interner.intern('counts', key, () => {
    const record: Record<string, TlaValue> = {};
    for (const q of members) record[q] = Math.max(0, (c[q] ?? 0) - now);
    return record;
  });
}

function partOfGrants(v: Views, grants: readonly Grant[], now: number): Part {
  const key = grants
    .filter((grant) => grant.untilMs > now)
    .map((grant) => `${bal(grant.ballot)}:${grant.untilMs - now}`)
    .sort()
    .join();
  return v.interner.intern('grants', key, () => viewOfGrants(grants, now));
}

function partOfWaiting(v: Views, waiting: readonly PendingReply[]): Part {
  const key = waiting.map((w) => `${w.call}:${w.slot}:${w.ok}:${w.value ?? ''}`).sort();
  return v.interner.intern('waiting', key.join(), () => {
    const views = waiting.map((w) => ({
      call: w.call,
      slot: w.slot,
      ok: w.ok,
      value: viewOfValue(w.value),
    }));
    return new Set(views);
  });
}

function partOfWrites(v: Views, writes: State['unsynced']): Part {
  return writes.length === 0
    ? v.interner.intern('list', 'writes', () => [])
    : v.interner.byIdentity(v.unsynced(writes) as TlaValue & object);
}

function partOfVotes(v: Views, votes: State['votes']): Part {
  return votes.length === 0
    ? v.interner.intern('list', 'votes', () => new Set())
    : v.interner.byIdentity(v.votes(votes) as TlaValue & object);
}

const logParts = new WeakMap<CommandLog, Part>();

function partOfLog(v: Views, log: CommandLog): Part {
  let part = logParts.get(log);
  if (part === undefined) {
    const names = log.slice(1).map(v.command);
    part = v.interner.intern('log', JSON.stringify(names), () => names);
    logParts.set(log, part);
  }
  return part;
}

/** Returns one replica's variables. Only the deadlines depend on its clock. */
function viewOfReplica(v: Views, state: State, now: number): ReplicaView {
  const cached = replicaViews.get(state);
  if (cached !== undefined && cached.now === now) return cached;
  const { members } = state.group;
  const parts: Readonly<Record<Variable, Part>> = {
    promised: v.interner.scalar(bal(state.promised)),
    logBallot: v.interner.scalar(bal(state.logBallot)),
    log: partOfLog(v, state.log),
    unsynced: partOfWrites(v, state.unsynced),
    phase: v.interner.scalar(state.phase),
    ballot: v.interner.scalar(bal(state.ballot)),
    votes: partOfVotes(v, state.votes),
    barrier: v.interner.scalar(state.barrier),
    acked: partOfCounts(v, members, state.acked, 0),
    commit: v.interner.scalar(state.commit),
    waiting: partOfWaiting(v, state.waiting),
    grants: partOfGrants(v, state.grants, now),
    held: partOfCounts(v, members, state.held, now),
    waits: partOfGrants(v, state.waits, now),
    relinquished: v.interner.scalar(bal(state.relinquished)),
  };
  const replicaView = { now, parts: replicaVariables.map((name) => parts[name]) };
  replicaViews.set(state, replicaView);
  return replicaView;
}

const replicaVariables = [
  'promised',
  'logBallot',
  'log',
  'unsynced',
  'phase',
  'ballot',
  'votes',
  'barrier',
  'acked',
  'commit',
  'waiting',
  'grants',
  'held',
  'waits',
  'relinquished',
] as const;

/** Combines variable `i` of each replica into a function from replicas to values. */
function combineReplicas(
  v: Views,
  replicas: readonly string[],
  views: readonly ReplicaView[],
  i: number,
): TlaValue {
  let key = '';
  for (const replicaView of views) key += `${replicaView.parts[i]!.key}|`;
  return v.interner.intern('replicas', key, () => {
    const record: Record<string, TlaValue> = {};
    replicas.forEach((r, n) => {
      record[r] = views[n]!.parts[i]!.value;
    });
    return record;
  }).value;
}

function viewOfCalls(v: Views, world: World): TlaValue {
  let key = '';
  for (const c of world.model.calls) {
    const { status, since, value, late } = world.calls[c]!;
    key += `${c}:${status}:${since}:${value}:${late},`;
  }
  return v.interner.intern('calls', key, () => ({ ...world.calls }) as unknown as TlaValue).value;
}

function viewOfReplicas<T extends TlaValue>(
  v: Views,
  world: World,
  values: Readonly<Record<string, T>>,
): TlaValue {
  let key = '';
  for (const r of world.model.replicas) key += `${r}:${String(values[r])},`;
  return v.interner.intern('environment', key, () => ({ ...values })).value;
}

export function view(world: World): View {
  const v = views(world);
  const { replicas } = world.model;
  const perReplica = replicas.map((r) => viewOfReplica(v, world.replicas[r]!, nowOf(world, r)));
  const variable = (i: number) => combineReplicas(v, replicas, perReplica, i);
  return {
    msgs: new Set(world.msgs.map((m) => v.message(world, m))),
    calls: viewOfCalls(v, world),
    lin: v.lin(world.lin),
    alive: viewOfReplicas(v, world, world.alive),
    crashes: world.crashes,
    missed: viewOfReplicas(v, world, world.missed),
    promised: variable(0),
    logBallot: variable(1),
    log: variable(2),
    unsynced: variable(3),
    phase: variable(4),
    ballot: variable(5),
    votes: variable(6),
    barrier: variable(7),
    acked: variable(8),
    commit: variable(9),
    waiting: variable(10),
    grants: variable(11),
    held: variable(12),
    waits: variable(13),
    relinquished: variable(14),
  };
}
