/**
 * Converts the simulated group (a `World`) to the variables of specs/replication/Replication.tla,
 * so that replay can compare the two. The keys of the results are the spec's names, and the spec
 * documents them. In its records, `bal` is a ballot and `left` the time remaining on a lease.
 */
import { defineView, perNode, setOf } from '../../../../conformance/project/binding/view.ts';
import { memo } from '../../../../conformance/tla/value/value.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import type { Ballot } from '../../../../src/protocol/replication/ballot.ts';
import type { Command, CommandLog } from '../../../../src/protocol/replication/commandLog.ts';
import type {
  Grant,
  Message,
  State,
  UnsyncedWrite,
  PendingReply,
} from '../../../../src/protocol/replication/state.ts';
import { remainingLease } from './network.ts';
import type { Model, World } from './world.ts';
import { none, nowOf, perModel, valueWrittenBy } from './world.ts';

export function viewOfValue(value: string | null): string {
  return value ?? none;
}

/**
 * A write that matches its call is shown as the call's name. Any other write is shown as a record,
 * so that it differs from the spec.
 */
function viewOfCommand(command: Command, { ops }: Model): TlaValue {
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

function ballotNumber(ballot: Ballot): number {
  return ballot.round;
}

function viewOfCommands(commands: readonly Command[], model: Model): TlaValue {
  return commands.map((command) => viewOfCommand(command, model));
}

/** A log has private fields, so replay converts it after every step unless it is memoized here. */
const logConverterOf = perModel((model) =>
  memo((log: CommandLog) => viewOfCommands(log.slice(1), model)),
);

function viewOfLog(log: CommandLog, model: Model): TlaValue {
  return logConverterOf(model)(log);
}

const linConverterOf = perModel((model) =>
  memo((lin: readonly Command[]) => viewOfCommands(lin, model)),
);

function viewOfUntimedMessage(m: Message, model: Model): TlaValue {
  const { type } = m;
  const bal = ballotNumber(m.ballot);
  switch (m.type) {
    case 'prepare':
      return { type, bal, commit: m.commit };
    case 'relinquish':
      return { type, bal };
    case 'promise':
      return {
        type,
        bal,
        from: m.from,
        logBallot: ballotNumber(m.logBallot),
        start: m.start,
        entries: viewOfCommands(m.entries, model),
        grants: new Set(m.grants.map((g) => ({ bal: ballotNumber(g.ballot), left: g.leftMs }))),
      };
    case 'join':
      return { type, bal, to: m.to, start: m.start, entries: viewOfCommands(m.entries, model) };
    case 'accept':
      return { type, bal, slot: m.slot, cmd: viewOfCommand(m.command, model) };
    case 'accepted':
      return { type, bal, from: m.from, length: m.length };
    case 'commit':
      return { type, bal, slot: m.slot };
    default:
      throw new TypeError(`${type} depends on a clock`);
  }
}

function viewOfMessage(m: Message, model: Model, now: World['now']): TlaValue {
  if (m.type !== 'renew' && m.type !== 'grant') return viewOfUntimedMessage(m, model);
  const bal = ballotNumber(m.ballot);
  const left = remainingLease({ model, now }, m);
  return m.type === 'renew'
    ? { type: m.type, bal, left }
    : { type: m.type, bal, from: m.from, left };
}

function viewOfVotes(votes: State['votes'], model: Model): TlaValue {
  return new Set(votes.map((vote) => viewOfUntimedMessage(vote, model)));
}

/** A write contains a log, so these are memoized for the same reason. */
const writesConverterOf = perModel((model) =>
  memo((writes: readonly UnsyncedWrite[]): TlaValue =>
    writes.map(({ was, send }) => ({
      was: {
        promised: ballotNumber(was.promised),
        logBallot: ballotNumber(was.logBallot),
        log: viewOfLog(was.log, model),
      },
      send: new Set(send.map((output) => viewOfUntimedMessage(output.message, model))),
    })),
  ),
);

function viewOfWrites(writes: readonly UnsyncedWrite[], model: Model): TlaValue {
  return writes.length === 0 ? [] : writesConverterOf(model)(writes);
}

function viewOfWaiting(waiting: readonly PendingReply[]): TlaValue {
  return new Set(
    waiting.map(({ call, slot, ok, value }) => ({ call, slot, ok, value: viewOfValue(value) })),
  );
}

/**
 * Returns a number for each member, less `now` and at least 0. That turns deadlines into remaining
 * times.
 */
function viewOfNumbers(numberByMember: State['held'], model: Model, now = 0): TlaValue {
  const record: Record<string, number> = {};
  for (let i = 0; i < model.replicas.length; i += 1) {
    const q = model.replicas[i]!;
    record[q] = Math.max(0, (numberByMember[q] ?? 0) - now);
  }
  return record;
}

const modelIn = (world: World): Model => world.model;
const replica = perNode((world: World) => world.replicas);

export const view = defineView<World>({
  msgs: setOf(
    (world: World) => world.msgs,
    viewOfMessage,
    modelIn,
    (world) => world.now,
  ),
  calls: (world) => world.calls,
  lin: (world) => linConverterOf(world.model)(world.lin),
  alive: (world) => world.alive,
  crashes: (world) => world.crashes,
  missed: (world) => world.missed,
  promised: replica('promised', ballotNumber),
  logBallot: replica('logBallot', ballotNumber),
  log: replica('log', viewOfLog, modelIn),
  unsynced: replica('unsynced', viewOfWrites, modelIn),
  phase: replica('phase'),
  ballot: replica('ballot', ballotNumber),
  votes: replica('votes', viewOfVotes, modelIn),
  barrier: replica('barrier'),
  acked: replica('acked', viewOfNumbers, modelIn),
  commit: replica('commit'),
  waiting: replica('waiting', viewOfWaiting),
  grants: replica('grants', viewOfGrants, nowOf),
  held: replica('held', viewOfNumbers, modelIn, nowOf),
  waits: replica('waits', viewOfGrants, nowOf),
  relinquished: replica('relinquished', ballotNumber),
});
