/**
 * Drives the pure functions of src/protocol for one member of a replication group, as
 * src/services/replica does in production. It has no log truncation, and a new member gets the whole
 * log with the announcement of its epoch.
 */
import type { ClientReply, NodeContext } from '../../../conformance/checks/fuzz/cluster.ts';
import { announce, install, reconfigure } from '../../../src/protocol/paxos/membership/change.ts';
import * as epoch from '../../../src/protocol/paxos/membership/epoch.ts';
import { withinEpoch } from '../../../src/protocol/paxos/membership/operators.ts';
import { restart } from '../../../src/protocol/paxos/membership/recovery.ts';
import { init } from '../../../src/protocol/paxos/membership/state.ts';
import type { Message, State, Step } from '../../../src/protocol/paxos/membership/state.ts';
import { persisted, resend } from '../../../src/protocol/paxos/replication/append.ts';
import type { Ballot } from '../../../src/protocol/paxos/replication/ballot.ts';
import { reply } from '../../../src/protocol/paxos/replication/calls.ts';
import { CommandLog, type Command } from '../../../src/protocol/paxos/replication/commandLog.ts';
import * as operators from '../../../src/protocol/paxos/replication/operators.ts';

export const protocol = { ...epoch, announce, install, reconfigure };
export type Protocol = typeof protocol;

export const nodes = ['a', 'b', 'c', 'd', 'e'];
export const leaseMs = 400;
const first = { epoch: 1, members: ['a', 'b', 'c'], storage: ['a', 'b', 'c'] };
const key = 'k';
/** No client repeats a call. */
const deduplicationTable = { slotOf: (): undefined => undefined, forgotten: 0 };

interface Saved {
  readonly promised: Ballot;
  readonly logBallot: Ballot;
  readonly commands: readonly Command[];
  readonly kept: number;
}

const valueOf = (command: Command): number =>
  command.kind === 'write' ? Number(command.value) : 0;
const writesIn = (commands: readonly Command[]): number[] => commands.map(valueOf).filter(Boolean);
const rankOf = ({ epoch: era, round, replica }: Ballot): number[] => [
  era,
  round,
  nodes.indexOf(replica) + 1,
];

/** Sees what a member does, so that a check can look at the whole group. */
export interface Observer {
  readonly onStep: (step: Step) => void;
  /** All writes so far are on the disk, with this commit index. */
  readonly onSaved: (kept: number) => void;
}

export class GroupMember {
  readonly #context: NodeContext<Message>;
  readonly #actions: Protocol;
  readonly #observer: Observer | undefined;
  readonly #clients = new Map<string, ClientReply>();
  #state: State;
  #applied: number[] = [];

  constructor(context: NodeContext<Message>, actions: Protocol, observer?: Observer) {
    const identity = { id: context.name, leaseMs, driftMs: 0 };
    this.#context = context;
    this.#actions = actions;
    this.#observer = observer;
    this.#state = init(identity, first.members.includes(context.name) ? first : undefined);
    if (!context.disk.has('saved')) {
      this.#save();
      return;
    }
    const { promised, logBallot, commands, kept } = this.#saved;
    const image = { promised, logBallot, log: CommandLog.of(commands) };
    const step = restart({ identity, first, image, kept, nowMs: Date.now() });
    if (operators.isStorage(step.state)) this.#applied = writesIn(commands.slice(0, kept));
    this.#perform(step);
  }

  receive(message: Message): void {
    this.#perform(this.#stepOn(message));
    this.#commit();
  }

  flush(): boolean {
    const state = this.#state;
    if (!this.#perform(withinEpoch(state, persisted(state, { writes: state.unsynced.length }))))
      return false;
    this.#save();
    this.#commit();
    return true;
  }

  heartbeat(): boolean {
    const actions = this.#actions;
    const state = this.#state;
    // Until the whole epoch has joined a leader, some member may not know of it.
    const isUnsettled =
      state.phase === 'leader'
        ? operators.otherMembers(state).some((member) => state.acked[member] === undefined)
        : state.logBallot.round === 0;
    return [
      isUnsettled && this.#perform(actions.announce(state, { start: 0 })),
      this.#perform(withinEpoch(this.#state, resend(this.#state))),
      this.#perform(actions.renew(this.#state, { nowMs: Date.now() })),
      this.#commit(),
    ].includes(true);
  }

  campaign(): boolean {
    const state = this.#state;
    if (this.#leads && operators.hasLease(state, Date.now())) return false;
    const ballot = { epoch: state.epoch, round: state.promised.round + 1, replica: state.group.id };
    return this.#perform(this.#actions.startElection(state, { ballot }));
  }

  write(value: number, client: ClientReply): boolean {
    const call = String(value);
    const args = { call, key, value: call, applied: this.#latest, deduplicationTable };
    const step = this.#actions.put(this.#state, args);
    if (step !== undefined) this.#clients.set(call, client);
    return this.#perform(step);
  }

  read(client: ClientReply): boolean {
    const args = { call: 'read', key, applied: this.#latest, nowMs: Date.now() };
    const step = this.#actions.strongRead(this.#state, args);
    if (step !== undefined) this.#clients.set('read', client);
    return this.#perform(step);
  }

  /** Replaces a member by a spare. The name of a removed replica is never used again. */
  swap(member: string, spare: string, kind: 'log' | 'storage'): boolean {
    const state = this.#state;
    const used = state.log
      .slice(1)
      .flatMap((command) => (command.kind === 'reconfigure' ? command.members : []));
    if (!state.group.members.includes(member) || [...first.members, ...used].includes(spare))
      return false;
    const members = [...state.group.members.filter((each) => each !== member), spare];
    const storage = members.filter((each) =>
      each === spare ? kind === 'storage' : state.group.storage.includes(each),
    );
    const args = { epoch: state.epoch, members, storage, nowMs: Date.now(), zoneOf: String };
    return this.#perform(this.#actions.reconfigure(state, args));
  }

  view(): Record<string, unknown> {
    const state = this.#state;
    const saved = this.#saved;
    const applied = this.#applied;
    const { members, storage } = state.group;
    return {
      role: this.#leads ? 'leader' : state.phase === 'candidate' ? 'candidate' : 'follower',
      promised: rankOf(state.promised),
      decided: state.log.slice(1, state.commit).map(valueOf),
      applied,
      voters: members,
      witnesses: members.filter((member) => !storage.includes(member)),
      configIndex: state.opened,
      durable: {
        promised: rankOf(saved.promised),
        decided: saved.commands.slice(0, saved.kept).map(valueOf),
      },
      // No rule reads this field. It shows the search, and a reader, that entries were appended.
      last: state.log.length,
    };
  }

  get #leads(): boolean {
    return this.#state.phase === 'leader' && operators.hasPromisedOwnBallot(this.#state);
  }

  get #saved(): Saved {
    return this.#context.disk.get('saved') as Saved;
  }

  readonly #latest = (): string | null => this.#applied.at(-1)?.toString() ?? null;

  #save(): void {
    const { promised, logBallot, log } = operators.durable(this.#state);
    const kept = operators.persistableCommit(this.#state);
    this.#context.disk.set('saved', { promised, logBallot, commands: log.slice(1), kept });
    this.#observer?.onSaved(kept);
  }

  #stepOn(message: Message): Step | undefined {
    const actions = this.#actions;
    const state = this.#state;
    const nowMs = Date.now();
    if (message.type === 'epoch') return actions.install(state, { message });
    if (message.ballot.epoch < state.epoch) return actions.announce(state, { start: 0 });
    switch (message.type) {
      case 'prepare':
        return actions.promise(state, { message, nowMs });
      case 'promise':
        return actions.receivePromise(state, { message, nowMs });
      case 'join':
        return actions.join(state, { message });
      case 'accept':
        return actions.accept(state, { message });
      case 'accepted':
        return actions.receiveAccepted(state, { message });
      case 'commit':
        return actions.learnCommit(state, { message });
      case 'renew':
        return actions.grant(state, { message, nowMs });
      case 'grant':
        return actions.receiveGrant(state, { message, nowMs });
      case 'relinquish':
        throw new Error('no leader of this cluster relinquishes its ballot');
    }
  }

  #commit(): boolean {
    const nowMs = Date.now();
    const hasCommitted = this.#perform(this.#actions.commit(this.#state, { nowMs }));
    for (const { call } of this.#state.waiting)
      this.#perform(withinEpoch(this.#state, reply(this.#state, { call, nowMs })));
    return hasCommitted;
  }

  /** Returns false if the action was disabled. The timer `flush` carries out a `persist`. */
  #perform(step: Step | undefined): boolean {
    if (step === undefined) return false;
    this.#state = step.state;
    this.#observer?.onStep(step);
    for (const output of step.outputs) {
      if (output.kind === 'send') {
        for (const to of output.to) this.#context.send(to, output.message);
      } else if (output.kind === 'apply' && operators.isStorage(step.state)) {
        this.#applied = [...this.#applied, ...writesIn(output.commands)];
      } else if (output.kind === 'reply' && output.status === 'ok') {
        this.#clients.get(output.call)?.ok(output.value === null ? null : Number(output.value));
      }
    }
    return true;
  }
}
