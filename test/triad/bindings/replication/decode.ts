/**
 * Decodes a state of specs/replication/Replication.tla into the code's state. All clocks are set to
 * 0, so that a deadline equals the time remaining. The strings are the names of the spec's
 * variables and record fields, and the spec documents them. In its records, `bal` is a ballot and
 * `left` the time remaining on a lease.
 */
import { nodeDecoder } from '../../../../conformance/project/binding/nodeDecoder.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import type { Command } from '../../../../src/protocol/replication/commandLog.ts';
import { CommandLog } from '../../../../src/protocol/replication/commandLog.ts';
import type {
  Grant,
  Image,
  Message,
  PromiseMessage,
  State,
  UnsyncedWrite,
  PendingReply,
} from '../../../../src/protocol/replication/state.ts';
import type { CallState, Model, World } from './world.ts';
import { ballotOf, commandOf, mapByName, none, perModel } from './world.ts';

type Values = Readonly<Record<string, TlaValue>>;
type Records = readonly Values[];

/** Caches a decoder's results by the identity of its argument. */
function memoize<A extends object, R>(compute: (value: A) => R): (value: A) => R {
  const cache = new WeakMap<A, R>();
  return (value) => {
    let result = cache.get(value);
    if (result === undefined) {
      result = compute(value);
      cache.set(value, result);
    }
    return result;
  };
}

function elementsOf(set: TlaValue): Records {
  return [...(set as ReadonlySet<Values>)];
}

/** Creates the functions that decode the spec's values for one model. */
function createDecoders(model: Model) {
  const ballot = (value: TlaValue | undefined) => ballotOf(model, value as number);
  const value = (v: TlaValue | undefined) => (v === none ? null : (v as string));
  const commands = (names: TlaValue | undefined): readonly Command[] =>
    (names as readonly string[]).map((name) => commandOf(model, name));
  const log = memoize((names: object) => CommandLog.of(commands(names as readonly string[])));
  const grants = memoize((set: object): readonly Grant[] =>
    elementsOf(set as ReadonlySet<Values>).map((g) => ({
      ballot: ballot(g['bal']),
      untilMs: g['left'] as number,
    })),
  );
  const sentAt = (left: TlaValue | undefined) => (left as number) - model.lease;
  const message = memoize((m: Values): Message => {
    const common = { ballot: ballot(m['bal']) };
    const from = m['from'] as string;
    switch (m['type'] as Message['type']) {
      case 'prepare':
        return { type: 'prepare', ...common, commit: m['commit'] as number };
      case 'promise':
        return {
          type: 'promise',
          ...common,
          from,
          logBallot: ballot(m['logBallot']),
          start: m['start'] as number,
          entries: commands(m['entries']),
          grants: elementsOf(m['grants'] as TlaValue).map((g) => ({
            ballot: ballot(g['bal']),
            leftMs: g['left'] as number,
          })),
        };
      case 'join':
        return {
          type: 'join',
          ...common,
          to: m['to'] as string,
          start: m['start'] as number,
          entries: commands(m['entries']),
        };
      case 'accept':
        return {
          type: 'accept',
          ...common,
          slot: m['slot'] as number,
          command: commandOf(model, m['cmd'] as string),
        };
      case 'accepted':
        return { type: 'accepted', ...common, from, length: m['length'] as number };
      case 'commit':
        return { type: 'commit', ...common, slot: m['slot'] as number };
      case 'renew':
        return { type: 'renew', ...common, sentAtMs: sentAt(m['left']) };
      case 'grant':
        return { type: 'grant', ...common, from, sentAtMs: sentAt(m['left']) };
      case 'relinquish':
        return { type: 'relinquish', ...common };
    }
  });
  const messages = memoize((set: object) => elementsOf(set as ReadonlySet<Values>).map(message));
  const image = (i: Values): Image => ({
    promised: ballot(i['promised']),
    logBallot: ballot(i['logBallot']),
    log: log(i['log'] as object),
  });
  // A write that awaits an fsync holds the state before it (`was`), and the messages to send once
  // it is durable.
  const unsynced = memoize((writes: object): readonly UnsyncedWrite[] =>
    (writes as Records).map((write) => ({
      was: image(write['was'] as Values),
      send: elementsOf(write['send'] as TlaValue).map((m) => ({
        kind: 'send',
        to: addressees(model, message(m)),
        message: message(m),
      })),
    })),
  );
  const waiting = memoize((set: object): readonly PendingReply[] =>
    elementsOf(set as ReadonlySet<Values>).map((w) => ({
      call: w['call'] as string,
      slot: w['slot'] as number,
      ok: w['ok'] as boolean,
      value: value(w['value']),
    })),
  );
  const linearization = memoize((names: object) => commands(names as readonly string[]));
  const now = mapByName(model.replicas, () => 0);
  return { ballot, log, grants, messages, unsynced, waiting, linearization, now };
}

function addressees(model: Model, message: Message): readonly string[] {
  if (message.type === 'join') return [message.to];
  if ('from' in message) return [message.ballot.replica];
  return model.replicas.filter((q) => q !== message.ballot.replica);
}

const decodersOf = perModel(createDecoders);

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
];

const decodeReplica = nodeDecoder(replicaVariables, (vars, r: string, model: Model): State => {
  const decoder = decodersOf(model);
  return {
    group: model.groups[r]!,
    promised: decoder.ballot(vars['promised']),
    logBallot: decoder.ballot(vars['logBallot']),
    log: decoder.log(vars['log'] as object),
    unsynced: decoder.unsynced(vars['unsynced'] as object),
    phase: vars['phase'] as State['phase'],
    ballot: decoder.ballot(vars['ballot']),
    votes: decoder.messages(vars['votes'] as object) as readonly PromiseMessage[],
    barrier: vars['barrier'] as number,
    acked: vars['acked'] as unknown as Readonly<Record<string, number>>,
    commit: vars['commit'] as number,
    waiting: decoder.waiting(vars['waiting'] as object),
    grants: decoder.grants(vars['grants'] as object),
    held: vars['held'] as unknown as Readonly<Record<string, number>>,
    waits: decoder.grants(vars['waits'] as object),
    relinquished: decoder.ballot(vars['relinquished']),
  };
});

export function decode(model: Model, vars: Values): World {
  const decoder = decodersOf(model);
  return {
    model,
    msgs: decoder.messages(vars['msgs'] as object),
    calls: decodeCalls(vars['calls']),
    lin: decoder.linearization(vars['lin'] as object),
    alive: vars['alive'] as Readonly<Record<string, boolean>>,
    crashes: vars['crashes'] as number,
    missed: vars['missed'] as Readonly<Record<string, number>>,
    now: decoder.now,
    replicas: mapByName(model.replicas, (r) => decodeReplica(vars, r, model)),
  };
}

/** In TLA+, a function with an empty domain is the empty sequence. */
function decodeCalls(calls: TlaValue | undefined): Readonly<Record<string, CallState>> {
  return (Array.isArray(calls) ? {} : calls) as unknown as Readonly<Record<string, CallState>>;
}
