/**
 * A replicated log with the shape of a real binding, for benchmarks only. It has 18 variables,
 * including 12 functions over three replicas and a grow-only set of messages, while the code has
 * one record per replica. Its graph is generated from this same code. Messages and log entries have
 * the spec's fields, so the view needs no conversion for them.
 */
import { defineBinding } from '../conformance/project/binding/binding.ts';
import { nodeDecoder } from '../conformance/project/binding/nodeDecoder.ts';
import { defineView, perNode, setOf } from '../conformance/project/binding/view.ts';

export const names = ['r1', 'r2', 'r3'] as const;
type Name = (typeof names)[number];
const calls = ['c1', 'c2'] as const;
const ballots = [1, 2, 3] as const;

type Entry = { readonly bal: number; readonly cmd: string };
type Message = {
  readonly type: 'prepare' | 'promise' | 'accept' | 'accepted';
  readonly bal: number;
  readonly from: string;
  readonly slot: number;
  readonly log: readonly Entry[];
};

interface Replica {
  readonly role: 'follower' | 'candidate' | 'leader';
  readonly ballot: number;
  readonly promised: number;
  readonly logBallot: number;
  readonly log: readonly Entry[];
  readonly commit: number;
  readonly applied: number;
  readonly promises: readonly string[];
  readonly acked: Readonly<Record<string, number>>;
  readonly lease: number;
  readonly up: boolean;
  readonly synced: number;
}

type Call = { readonly status: string; readonly value: string };

export interface SystemState {
  readonly replicas: Readonly<Record<Name, Replica>>;
  readonly msgs: readonly Message[];
  readonly calls: Readonly<Record<string, Call>>;
  readonly chosen: readonly string[];
  readonly crashes: number;
  readonly clock: number;
  readonly epoch: number;
}

const initialReplica: Replica = {
  role: 'follower',
  ballot: 0,
  promised: 0,
  logBallot: 0,
  log: [],
  commit: 0,
  applied: 0,
  promises: [],
  acked: { r1: 0, r2: 0, r3: 0 },
  lease: 0,
  up: true,
  synced: 0,
};

/** Caches the result for each value of the model, by identity. */
function memoize<A extends object, R>(make: (value: A) => R): (value: A) => R {
  const cache = new WeakMap<A, R>();
  return (value) => {
    const result = cache.get(value) ?? make(value);
    cache.set(value, result);
    return result;
  };
}

const replicaVariables = Object.keys(initialReplica) as readonly (keyof Replica)[];

type Step = { readonly replica: Replica; readonly send?: Message };

function withStep(system: SystemState, r: Name, step: Step | undefined): SystemState | undefined {
  if (step === undefined) return undefined;
  const { send } = step;
  const isAlreadySent = send === undefined || system.msgs.some((m) => isSameMessage(m, send));
  return {
    ...system,
    replicas: { ...system.replicas, [r]: step.replica },
    msgs: isAlreadySent ? system.msgs : [...system.msgs, send],
  };
}

function isSameMessage(a: Message, b: Message): boolean {
  return (
    a.type === b.type &&
    a.bal === b.bal &&
    a.from === b.from &&
    a.slot === b.slot &&
    a.log.length === b.log.length &&
    a.log.every((e, i) => e.bal === b.log[i]!.bal && e.cmd === b.log[i]!.cmd)
  );
}

function receive(
  type: Message['type'],
  act: (s: Replica, m: Message, r: Name) => Step | undefined,
): (system: SystemState, args: { r: Name }, m: Message) => SystemState | undefined {
  return (system, { r }, m) =>
    m.type === type && m.from !== r && system.replicas[r].up
      ? withStep(system, r, act(system.replicas[r], m, r))
      : undefined;
}

const decodeReplica = nodeDecoder(replicaVariables, (values) => ({
  ...(values as unknown as Replica),
  promises: [...(values['promises'] as ReadonlySet<string>)].sort(),
}));
const replica = perNode((system: SystemState) => system.replicas);
const messagesOf = memoize((msgs: ReadonlySet<Message>): readonly Message[] => [...msgs]);

export const labels = [
  ...names.flatMap((r) => ballots.map((b) => ({ action: 'StartElection', args: [r, b] }))),
  ...[
    'Promise',
    'ReceivePromise',
    'Lead',
    'Accept',
    'ReceiveAccepted',
    'Commit',
    'Apply',
    'Sync',
    'Crash',
    'Restart',
  ].flatMap((action) => names.map((r) => ({ action, args: [r] }))),
  ...names.flatMap((r) => calls.map((c) => ({ action: 'Put', args: [r, c] }))),
  ...calls.map((c) => ({ action: 'Invoke', args: [c] })),
];

export const parameterNames: Record<string, string[]> = {
  StartElection: ['r', 'b'],
  Put: ['r', 'c'],
  Invoke: ['c'],
};
for (const { action } of labels) parameterNames[action] ??= ['r'];

const allMessages = (system: SystemState) => system.msgs;

export const paxos = defineBinding<SystemState>({
  name: 'paxos',
  spec: 'none',
  init: () => ({
    replicas: { r1: initialReplica, r2: initialReplica, r3: initialReplica },
    msgs: [],
    calls: { c1: { status: 'idle', value: '' }, c2: { status: 'idle', value: '' } },
    chosen: [],
    crashes: 0,
    clock: 0,
    epoch: 0,
  }),
  decode: (model) => ({
    replicas: {
      r1: decodeReplica(model, 'r1'),
      r2: decodeReplica(model, 'r2'),
      r3: decodeReplica(model, 'r3'),
    },
    msgs: messagesOf(model['msgs'] as unknown as ReadonlySet<Message>),
    calls: model['calls'] as unknown as SystemState['calls'],
    chosen: model['chosen'] as unknown as readonly string[],
    crashes: model['crashes'] as number,
    clock: model['clock'] as number,
    epoch: model['epoch'] as number,
  }),
  view: defineView<SystemState>({
    msgs: setOf(allMessages),
    calls: (system) => system.calls,
    chosen: (system) => system.chosen,
    crashes: (system) => system.crashes,
    clock: (system) => system.clock,
    epoch: (system) => system.epoch,
    ...Object.fromEntries(replicaVariables.map((name) => [name, replica(name)])),
    promises: replica('promises', (promises) => new Set(promises)),
  }),
  choices: {
    Promise: allMessages,
    ReceivePromise: allMessages,
    Accept: allMessages,
    ReceiveAccepted: allMessages,
  },
  actions: {
    StartElection: (system, { r, b }: { r: Name; b: number }) => {
      const s = system.replicas[r];
      if (!s.up || b <= s.promised || b % 3 !== names.indexOf(r)) return undefined;
      return withStep(system, r, {
        replica: { ...s, role: 'candidate', ballot: b, promised: b, promises: [r] },
        send: { type: 'prepare', bal: b, from: r, slot: 0, log: [] },
      });
    },
    Promise: receive('prepare', (s, m, r) =>
      m.bal > s.promised
        ? {
            replica: { ...s, role: 'follower', promised: m.bal, lease: 2 },
            send: { type: 'promise', bal: m.bal, from: r, slot: s.logBallot, log: s.log },
          }
        : undefined,
    ),
    ReceivePromise: receive('promise', (s, m) =>
      s.role === 'candidate' && m.bal === s.ballot && !s.promises.includes(m.from)
        ? {
            replica: {
              ...s,
              promises: [...s.promises, m.from].sort(),
              log: m.log.length > s.log.length ? m.log : s.log,
            },
          }
        : undefined,
    ),
    Lead: (system, { r }: { r: Name }) => {
      const s = system.replicas[r];
      if (s.role !== 'candidate' || s.promises.length < 2) return undefined;
      return withStep(system, r, {
        replica: { ...s, role: 'leader', logBallot: s.ballot, lease: 2 },
      });
    },
    Put: (system, { r, c }: { r: Name; c: string }) => {
      const s = system.replicas[r];
      if (s.role !== 'leader' || system.calls[c]!.status !== 'invoked') return undefined;
      if (s.log.length === 2 || s.log.some(({ cmd }) => cmd === c)) return undefined;
      const log = [...s.log, { bal: s.ballot, cmd: c }];
      return withStep(system, r, {
        replica: { ...s, log, acked: { ...s.acked, [r]: log.length } },
        send: { type: 'accept', bal: s.ballot, from: r, slot: log.length, log },
      });
    },
    Accept: receive('accept', (s, m, r) =>
      m.bal >= s.promised && (s.logBallot < m.bal || s.log.length < m.slot)
        ? {
            replica: { ...s, promised: m.bal, logBallot: m.bal, log: m.log, role: 'follower' },
            send: { type: 'accepted', bal: m.bal, from: r, slot: m.slot, log: [] },
          }
        : undefined,
    ),
    ReceiveAccepted: receive('accepted', (s, m) =>
      s.role === 'leader' && m.bal === s.ballot && s.acked[m.from]! < m.slot
        ? { replica: { ...s, acked: { ...s.acked, [m.from]: m.slot } } }
        : undefined,
    ),
    Commit: (system, { r }: { r: Name }) => {
      const s = system.replicas[r];
      if (s.role !== 'leader' || s.commit >= s.log.length) return undefined;
      if (names.filter((q) => s.acked[q]! > s.commit).length < 2) return undefined;
      const next = withStep(system, r, { replica: { ...s, commit: s.commit + 1 } })!;
      return { ...next, chosen: s.log.slice(0, s.commit + 1).map(({ cmd }) => cmd) };
    },
    Apply: (system, { r }: { r: Name }) => {
      const s = system.replicas[r];
      return s.applied < s.commit
        ? withStep(system, r, { replica: { ...s, applied: s.applied + 1 } })
        : undefined;
    },
    Sync: (system, { r }: { r: Name }) => {
      const s = system.replicas[r];
      return s.up && s.synced < s.log.length
        ? withStep(system, r, { replica: { ...s, synced: s.log.length } })
        : undefined;
    },
    Crash: (system, { r }: { r: Name }) => {
      const s = system.replicas[r];
      if (!s.up || system.crashes >= 1) return undefined;
      const { promised, logBallot, log, synced } = s;
      const crashed = {
        ...initialReplica,
        up: false,
        promised,
        logBallot,
        synced,
        log: log.slice(0, synced),
      };
      return { ...withStep(system, r, { replica: crashed })!, crashes: system.crashes + 1 };
    },
    Restart: (system, { r }: { r: Name }) => {
      const s = system.replicas[r];
      if (s.up) return undefined;
      const next = withStep(system, r, { replica: { ...s, up: true } })!;
      return { ...next, epoch: system.epoch + 1, clock: system.clock + 1 };
    },
    Invoke: (system, { c }: { c: string }) =>
      system.calls[c]!.status === 'idle'
        ? { ...system, calls: { ...system.calls, [c]: { status: 'invoked', value: c } } }
        : undefined,
  },
});
