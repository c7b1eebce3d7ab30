/**
 * Decodes the variables of specs/paxos/GroupState.tla into a simulated group. All clocks are set
 * to 0, so that a deadline equals the time remaining. Equal values decode to the same object, which
 * lets replay reuse the steps that take them.
 */
import { nodeDecoder } from 'bisim';
import type { TlaValue } from 'bisim';
import type { State } from '../../../../src/protocol/paxos/membership/state.ts';
import type { Command } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import { CommandLog } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import type * as replication from '../../../../src/protocol/paxos/replication/state.ts';
import { ballotOf, commandOf, configurationOf, mapByName, memoize } from './model.ts';
import { noneToNull, sortedNames } from './model.ts';
import type { ByName, Model, Values } from './model.ts';
import { decodeMessage } from './messages.ts';
import { soleRecipient } from './network.ts';
import { durableEpochStart, identityOf } from './world.ts';
import type { CallState, World } from './world.ts';

function elementsOf(set: TlaValue | object | undefined): readonly Values[] {
  return [...(set as ReadonlySet<Values>)];
}

function decodeCommands(model: Model, names: TlaValue | object | undefined): readonly Command[] {
  return (names as readonly string[]).map((name) => commandOf(model, name));
}

const decodersOf = memoize((model: Model) => {
  const message = memoize((m: Values) => decodeMessage(model, m));
  const truncationsOf = memoize((names: object) => [CommandLog.of(decodeCommands(model, names))]);
  const log = (names: TlaValue | undefined, first: number): CommandLog => {
    const logs = truncationsOf(names as object);
    // The log before an unsynced copy may end before the slots that the copy omits.
    return (logs[first] ??= logs[0]!.truncate(Math.min(first, logs[0]!.length)));
  };
  const image = (vars: Values, first: number): replication.Image => ({
    promised: ballotOf(model, vars['promised'] as number),
    logBallot: ballotOf(model, vars['logBallot'] as number),
    log: log(vars['log'], first),
  });
  const sendOutput = (m: Values): replication.SendOutput => {
    const sent = message(m) as replication.Message;
    const only = soleRecipient(sent);
    const others = model.replicas.filter((q) => q !== sent.ballot.replica);
    return { kind: 'send', to: only === undefined ? others : [only], message: sent };
  };
  const storedByText = new Map<string, ByName<number>>();
  const stored = (slots: ByName<number>): ByName<number> => {
    const text = Object.values(slots).join();
    if (!storedByText.has(text)) storedByText.set(text, slots);
    return storedByText.get(text)!;
  };
  return {
    image,
    sendOutput,
    stored,
    messages: memoize((set: object) => elementsOf(set).map(message)),
    linearization: memoize((names: object) => decodeCommands(model, names)),
    now: mapByName(model.replicas, () => 0),
  };
});

const replicaVariables = [
  'epoch',
  'members',
  'opened',
  'first',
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
  const first = vars['first'] as number;
  const grants = (set: TlaValue | undefined): readonly replication.Grant[] =>
    elementsOf(set).map((g) => ({
      ballot: ballotOf(model, g['bal'] as number),
      untilMs: g['left'] as number,
    }));
  const { promised, logBallot, log } = decoder.image(vars, first);
  return {
    group: { ...identityOf(model, r), ...configurationOf(model, sortedNames(vars['members'])) },
    promised,
    logBallot,
    log,
    unsynced: (vars['unsynced'] as readonly Values[]).map(({ was, send }) => ({
      was: decoder.image(was as Values, first),
      send: elementsOf(send).map(decoder.sendOutput),
    })),
    phase: vars['phase'] as State['phase'],
    ballot: ballotOf(model, vars['ballot'] as number),
    votes: decoder.messages(vars['votes'] as object) as State['votes'],
    barrier: vars['barrier'] as number,
    acked: vars['acked'] as ByName<number>,
    commit: vars['commit'] as number,
    waiting: elementsOf(vars['waiting']).map((w) => ({
      call: w['call'] as string,
      slot: w['slot'] as number,
      ok: w['ok'] as boolean,
      value: noneToNull(w['value'] as string),
    })),
    grants: grants(vars['grants']),
    held: vars['held'] as ByName<number>,
    waits: grants(vars['waits']),
    relinquished: ballotOf(model, vars['relinquished'] as number),
    epoch: vars['epoch'] as number,
    opened: vars['opened'] as number,
  };
});

/** In TLA+, a function with an empty domain is the empty sequence. */
const noCalls: ByName<CallState> = {};

export function decode(model: Model, vars: Values): World {
  const decoder = decodersOf(model);
  const lin = decoder.linearization(vars['lin'] as object);
  const replicas = mapByName(model.replicas, (r) => decodeReplica(vars, r, model));
  // Where the log implies the durable commit index, the storage has recorded as little as it may,
  // so that recovery has to find the rest.
  const storedSlotOf = (r: string): number => {
    const kept = (vars['kept'] as ByName<number>)[r]!;
    return kept === durableEpochStart({ lin }, replicas[r]!) ? replicas[r]!.log.base : kept;
  };
  return {
    model,
    msgs: decoder.messages(vars['msgs'] as object),
    calls: Array.isArray(vars['calls']) ? noCalls : (vars['calls'] as unknown as World['calls']),
    lin,
    alive: vars['alive'] as ByName<boolean>,
    crashes: vars['crashes'] as number,
    missed: vars['missed'] as ByName<number>,
    now: decoder.now,
    stored: decoder.stored(mapByName(model.replicas, storedSlotOf)),
    replicas,
  };
}
