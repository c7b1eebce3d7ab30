/**
 * Decodes a state of specs/membership/Membership.tla into the code's state. The clock is set to 0,
 * so that a deadline equals the time remaining. The strings are the names of the spec's variables
 * and record fields, and the spec documents them. In its records, `bal` is a ballot and `left` the
 * time remaining on a lease.
 */
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { init } from '../../../../src/protocol/membership/state.ts';
import type { Message, State } from '../../../../src/protocol/membership/state.ts';
import { CommandLog } from '../../../../src/protocol/replication/commandLog.ts';
import type { Command } from '../../../../src/protocol/replication/commandLog.ts';
import type { Grant, PromiseMessage } from '../../../../src/protocol/replication/state.ts';
import type { Constants, Model, World } from './world.ts';
import { ballotOf, commandOf, mapByName, sortedNames, storageOf } from './world.ts';

function memoize<A extends object, R>(compute: (value: A) => R): (value: A) => R {
  const cache = new WeakMap<A, R>();
  return (value) => {
    let result = cache.get(value);
    if (result === undefined) cache.set(value, (result = compute(value)));
    return result;
  };
}

const elementsOf = (set: TlaValue | undefined): readonly Constants[] => [
  ...(set as unknown as ReadonlySet<Constants>),
];

/** Creates the functions that decode the spec's values for one model. */
function createDecoders(model: Model) {
  const ballot = (value: TlaValue | undefined) => ballotOf(model, value as number);
  const commands = (names: TlaValue | undefined): readonly Command[] =>
    (names as readonly string[]).map((name) => commandOf(model, name));
  const log = memoize((names: object) => CommandLog.of(commands(names as readonly string[])));
  const grants = (set: TlaValue | undefined): readonly Grant[] =>
    elementsOf(set).map((g) => ({ ballot: ballot(g['bal']), untilMs: g['left'] as number }));
  const message = memoize((m: Constants): Message => {
    const number = (name: string): number => m[name] as number;
    const type = m['type'] as Message['type'];
    if (type === 'epoch') {
      const members = sortedNames(m['members']);
      const [epoch, start] = [number('epoch'), number('start')];
      const storage = storageOf(model, members);
      return { type, epoch, members, storage, start, entries: commands(m['entries']) };
    }
    const common = { ballot: ballot(m['bal']), from: m['from'] as string };
    switch (type) {
      case 'prepare':
        return { type, ballot: common.ballot, commit: number('commit') };
      case 'promise': {
        const reportedGrants = grants(m['grants']).map((g) => ({
          ballot: g.ballot,
          leftMs: g.untilMs,
        }));
        const entries = commands(m['entries']);
        const logBallot = ballot(m['logBallot']);
        return {
          type,
          ...common,
          logBallot,
          start: number('start'),
          entries,
          grants: reportedGrants,
        };
      }
      case 'join': {
        const { ballot: b } = common;
        const entries = commands(m['entries']);
        return { type, ballot: b, to: m['to'] as string, start: number('start'), entries };
      }
      case 'accept': {
        const command = commandOf(model, m['cmd'] as string);
        return { type, ballot: common.ballot, slot: number('slot'), command };
      }
      case 'accepted':
        return { type, ...common, length: number('length') };
      case 'commit':
        return { type, ballot: common.ballot, slot: number('slot') };
      case 'renew':
        return { type, ballot: common.ballot, sentAtMs: number('left') - model.lease };
      case 'grant':
        return { type, ...common, sentAtMs: number('left') - model.lease };
      default:
        throw new TypeError(`${type} is not a message of Membership`);
    }
  });
  return { ballot, commands, log, grants, message };
}

const decodersOf = memoize(createDecoders);

export function decode(model: Model, vars: Constants): World {
  const decoder = decodersOf(model);
  const variable = (name: string, r: string): TlaValue => (vars[name] as Constants)[r]!;
  const replica = (id: string): State => {
    const members = sortedNames(variable('members', id));
    const initialState = init({ id, leaseMs: model.lease, driftMs: 0 });
    return {
      ...initialState,
      group: { ...initialState.group, members, storage: storageOf(model, members) },
      epoch: variable('epoch', id) as number,
      opened: variable('opened', id) as number,
      promised: decoder.ballot(variable('promised', id)),
      logBallot: decoder.ballot(variable('logBallot', id)),
      log: decoder.log(variable('log', id) as object).truncate(variable('first', id) as number),
      phase: variable('phase', id) as State['phase'],
      ballot: decoder.ballot(variable('ballot', id)),
      votes: elementsOf(variable('votes', id)).map(
        (vote) => decoder.message(vote) as PromiseMessage,
      ),
      barrier: variable('barrier', id) as number,
      acked: variable('acked', id) as unknown as State['acked'],
      commit: variable('commit', id) as number,
      grants: decoder.grants(variable('grants', id)),
      held: variable('held', id) as unknown as State['held'],
      waits: decoder.grants(variable('waits', id)),
    };
  };
  /**
   * Returns the last slot that a replica's storage has persisted as chosen. The spec's `durableCommit` is
   * the durable commit index, and `opened` the slot that began the epoch. If they are equal, the
   * log implies the index, so the storage records only the truncation point, `first`.
   */
  const storedSlotOf = (id: string): number => {
    const [durableCommit, epochStart] = [variable('kept', id), variable('opened', id)];
    return (durableCommit === epochStart ? variable('first', id) : durableCommit) as number;
  };
  return {
    model,
    msgs: elementsOf(vars['msgs']).map(decoder.message),
    made: sortedNames(vars['made']),
    lin: decoder.commands(vars['lin']),
    alive: vars['alive'] as Readonly<Record<string, boolean>>,
    crashes: vars['crashes'] as number,
    now: 0,
    replicas: mapByName(model.replicas, replica),
    stored: mapByName(model.replicas, storedSlotOf),
  };
}
