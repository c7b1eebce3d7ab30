/**
 * The replicas of a node whose logs may lack what they promised and accepted last, and what others have
 * to do with such ones; the rules are those of src/protocol/doubt.ts. What must hold: a replica in doubt
 * takes part in elections alone, and serves nobody; its promise is counted only with those of all other
 * members; it is one like any other once it has joined a ballot that all of them promised. An operator
 * alone says that one of them is waited for no more.
 */
import { answer, init, join, lead, mayGiveUp, stand, tell } from '../../../protocol/doubt.ts';
import type { State as Doubt, Step } from '../../../protocol/doubt.ts';
import { compareBallots, sameBallot } from '../../../protocol/replication/ballot.ts';
import type { Ballot } from '../../../protocol/replication/ballot.ts';
import { end } from '../../../protocol/replication/operators.ts';
import type { PromiseMessage } from '../../../protocol/replication/state.ts';
import { canBegin } from '../../region/replicaNames.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { Replica } from '../../replica/replica.ts';
import { grantedToAnybodyMs } from '../../replica/startLease.ts';

/**
 * What is said of doubts of a group goes under a number that is greater by this one, and that no group
 * has: nodes of earlier versions take no notice. A question asks what the receiver has promised, and
 * `accepted` answers it, or asks for a new ballot; a promise is one in doubt.
 */
const channel = 2 ** 33;
/** The numbers of the questions. */
const asks = { promised: 0, ballot: 1 } as const;
/** Between two questions for what another member has promised. */
const askMs = 300;
/** Between two requests for another ballot: each takes the group a moment in which nobody leads it. */
const ballotMs = 3_000;
/** Who is in doubt for longer is replaced like a member that is lost. */
const patienceMs = 15_000;

export interface DoubtsOptions {
  /** The replicas that are not in doubt. */
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly send: (node: string, group: number, message: GroupMessage) => void;
  readonly nodeOf: (group: number, replica: string) => string;
  /** Whether disks have room for an election in which one member does not count. */
  readonly canElect?: ((replica: Replica, but: string) => boolean) | undefined;
  /** What a replica lacked it has again. */
  readonly trusted: (group: number, replica: Replica) => void;
}

interface Member {
  readonly replica: Replica;
  doubt: Doubt;
  askedMs: number;
  /** Since when it waits for others that answer; undefined: it was not looked at yet. */
  beganMs: number | undefined;
}

interface Held {
  readonly promise: PromiseMessage;
  /** How much of the log its sender has. */
  readonly length: number;
  readonly message: GroupMessage;
  readonly node: string;
}

/** The promise that a message brings, whole or in part. */
function promiseIn(message: GroupMessage): Pick<Held, 'promise' | 'length'> | undefined {
  if (message.type === 'promise') return { promise: message, length: end(message) };
  if (message.type !== 'partly' || message.message.type !== 'promise') return undefined;
  return { promise: message.message, length: end(message.message) + message.left };
}

/** The ballot that a message asks to join. */
function joinIn(message: GroupMessage): Ballot | undefined {
  if (message.type === 'join') return message.ballot;
  const isJoin = message.type === 'partly' && message.message.type === 'join';
  return isJoin ? message.message.ballot : undefined;
}

/** What makes nobody count on a replica: questions, a ballot's end, and how it comes by an epoch it is not in yet. */
const harmless: ReadonlySet<GroupMessage['type']> = new Set([
  ...(['question', 'answer', 'relinquish', 'holds', 'epoch', 'copy', 'copyAsk'] as const),
]);

export class Doubts {
  readonly #o: DoubtsOptions;
  readonly #members = new Map<number, Member>();
  /** Of the last tick. */
  #nowMs = 0;
  /** Of each group the promises that wait for those of all others, by their senders. */
  readonly #held = new Map<number, Map<string, Held>>();
  /** Of each group the members that are lost for good; after a restart the operator has to say it again. */
  readonly #lost = new Map<number, readonly string[]>();

  constructor(o: DoubtsOptions) {
    this.#o = o;
  }

  /** This replica is in doubt from now on. */
  add(group: number, replica: Replica): void {
    const doubt = init(true);
    this.#members.set(group, { replica, doubt, askedMs: -Infinity, beganMs: undefined });
  }

  /** Those whose doubt may soon be over: they are given up no more than a member that was started again. */
  get waiting(): readonly Replica[] {
    return [...this.#members.values()].flatMap((one) => (this.#isWaiting(one) ? one.replica : []));
  }

  /** Those that have waited in vain: where their group has a leader they are built anew. */
  get overdue(): readonly Replica[] {
    return [...this.#members.values()].flatMap((one) => (this.#isWaiting(one) ? [] : one.replica));
  }

  isWaiting(group: number): boolean {
    const member = this.#members.get(group);
    return member !== undefined && this.#isWaiting(member);
  }

  /** The same of one that knows itself to be in an epoch. */
  isWaitingMember(group: number): boolean {
    return this.isWaiting(group) && this.replicaOf(group)!.lasting.epoch > 0;
  }

  #isWaiting({ beganMs }: Member): boolean {
    return this.#nowMs - (beganMs ?? this.#nowMs) < patienceMs;
  }

  /** The one that is in doubt here. */
  replicaOf(group: number): Replica | undefined {
    return this.#members.get(group)?.replica;
  }

  /** These members of a group are lost for good. False: it is not here, or too few would be left. */
  proceedWithout(group: number, lost: readonly string[]): boolean {
    const member = this.#members.get(group);
    const replica = member?.replica ?? this.#o.replicas.get(group);
    if (replica === undefined || !mayGiveUp(replica.state.group.members, lost)) return false;
    this.#lost.set(group, lost);
    if (member !== undefined) {
      member.askedMs = -Infinity;
      member.beganMs = undefined;
    }
    return true;
  }

  /** The other members that are waited for. One that could not begin has never promised or kept anything. */
  #fellowsOf({ group, state }: Replica): readonly string[] {
    const { id, members } = state.group;
    const lost = this.#lost.get(group) ?? [];
    return members.filter((member) => member !== id && canBegin(member) && !lost.includes(member));
  }

  /** It is given up, or the node ends. */
  async end(group: number): Promise<void> {
    const member = this.#members.get(group);
    this.#members.delete(group);
    this.#lost.delete(group);
    await member?.replica.close();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#members.keys()].map((group) => this.end(group)));
  }

  /** Sends a message of a replica here. */
  send(node: string, group: number, message: GroupMessage): void {
    const isOfDoubt = this.#members.has(group) && promiseIn(message) !== undefined;
    this.#o.send(node, isOfDoubt ? group + channel : group, message);
  }

  /** The ballot that a replica here may stand with: its next one, or a greater one; undefined: none yet. */
  standing(group: number, next: Ballot): Ballot | undefined {
    const member = this.#members.get(group);
    if (member === undefined) return next;
    const { replica, doubt } = member;
    const rounds = Object.values(doubt.told).map(({ epoch, round }) => {
      return epoch === next.epoch ? round + 1 : 0;
    });
    const ballot = { ...next, round: Math.max(next.round, ...rounds) };
    const fellows = this.#fellowsOf(replica);
    const isTaken = this.#take(member, stand(doubt, { ballot, fellows }));
    return isTaken ? ballot : undefined;
  }

  #take(member: Member, step: Step | undefined): boolean {
    if (step !== undefined) member.doubt = step.state;
    return step !== undefined;
  }

  /** When a replica in doubt is to be looked at again; undefined: there is none. */
  tick(group: number, nowMs: number): number | undefined {
    const member = this.#members.get(group);
    if (member === undefined) return undefined;
    this.#nowMs = nowMs;
    member.beganMs ??= nowMs;
    this.#ask(group, member, nowMs);
    member.replica.tick(nowMs);
    return nowMs;
  }

  /** What the others have promised; and once it knows that, who leads for a ballot that is newer. */
  #ask(group: number, member: Member, nowMs: number): void {
    const { replica, doubt, askedMs } = member;
    const fellows = this.#fellowsOf(replica);
    const unheard = fellows.filter((other) => doubt.told[other] === undefined);
    const isTold = unheard.length === 0;
    // Who is elected with its vote would wait that lease out, while the leader of now serves.
    if (isTold && nowMs < grantedToAnybodyMs(replica.state)) {
      member.beganMs = nowMs;
      return;
    }
    if (nowMs - askedMs < (isTold ? ballotMs : askMs)) return;
    if (isTold && !this.#isWaiting(member)) return;
    member.askedMs = nowMs;
    const number = isTold ? asks.ballot : asks.promised;
    const question = { type: 'question', from: replica.state.group.id, number } as const;
    for (const other of isTold ? fellows : unheard) this.#say(group, other, question);
  }

  #say(group: number, to: string, message: GroupMessage): void {
    this.#o.send(this.#o.nodeOf(group, to), group + channel, message);
  }

  /** Whether a message was about a doubt, or for a replica in doubt. */
  takes(group: number, message: GroupMessage, node: string, nowMs: number): boolean {
    if (this.#lost.size > 0) this.#found(group % channel, node);
    if (group >= channel) {
      this.#hear(group - channel, message, node, nowMs);
      return true;
    }
    const member = this.#members.get(group);
    if (member !== undefined) this.#receive(group, member, message, node, nowMs);
    else if (!this.#held.has(group) || promiseIn(message) === undefined) return false;
    else {
      // Those that wait for all others may have waited for this one.
      this.#o.replicas.get(group)?.receive(message, node, nowMs);
      this.#count(group, nowMs);
    }
    return true;
  }

  /** A member that is heard is not lost: it may come to hold what only one other has. */
  #found(group: number, node: string): void {
    const lost = this.#lost.get(group)?.filter((member) => this.#o.nodeOf(group, member) !== node);
    if (lost?.length === 0) this.#lost.delete(group);
    else if (lost !== undefined) this.#lost.set(group, lost);
  }

  #hear(group: number, message: GroupMessage, node: string, nowMs: number): void {
    const member = this.#members.get(group);
    const replica = member?.replica ?? this.#o.replicas.get(group);
    if (replica === undefined) return;
    const { promised: ballot, group: own } = replica.state;
    if (message.type === 'question' && message.number === asks.ballot) {
      // Where nobody could be elected, who leads goes on answering reads.
      if (member === undefined && this.#o.canElect?.(replica, message.from) !== false)
        letIn(replica, message.from, this.#fellowsOf(replica));
    } else if (message.type === 'question') {
      this.#o.send(node, group + channel, { type: 'accepted', ballot, from: own.id, length: 0 });
    } else if (message.type === 'accepted') {
      if (member === undefined) return;
      const told = { by: message.from, promised: message.ballot };
      // With the last of them it knows enough to ask for more; machines may come up minutes apart.
      if (this.#take(member, tell(member.doubt, told))) {
        member.askedMs = -Infinity;
        member.beganMs = nowMs;
      }
      // Of a newer epoch, it is asked how that began.
      if (message.ballot.epoch > ballot.epoch) replica.receive(message, node, nowMs);
    } else this.#hold(group, message, node, nowMs);
  }

  #receive(
    group: number,
    member: Member,
    message: GroupMessage,
    node: string,
    nowMs: number,
  ): void {
    const { replica, doubt } = member;
    const joining = joinIn(message);
    if (promiseIn(message) !== undefined) return this.#hold(group, message, node, nowMs);
    if (message.type === 'prepare' && message.ballot.epoch === replica.state.epoch) {
      const { ballot } = message;
      if (!this.#take(member, answer(doubt, { ballot, by: ballot.replica }))) return;
    } else if (joining !== undefined) {
      if (join(doubt, { ballot: joining }) === undefined) return;
    } else if (!harmless.has(message.type) && !isOfLater(message, replica)) return;
    replica.receive(message, node, nowMs);
    this.#look(group, member);
  }

  /** A promise that does not count alone. */
  #hold(group: number, message: GroupMessage, node: string, nowMs: number): void {
    const member = this.#members.get(group);
    const replica = member?.replica ?? this.#o.replicas.get(group);
    const found = promiseIn(message);
    if (replica === undefined || found === undefined) return;
    const { ballot, phase } = replica.state;
    const { promise } = found;
    if (phase === 'follower' || !sameBallot(ballot, promise.ballot)) {
      // It tells of another ballot, and counts for none here.
      if (promise.ballot.replica !== replica.state.group.id) replica.receive(message, node, nowMs);
      return;
    }
    this.#heldFor(group, ballot).set(promise.from, { ...found, message, node });
    this.#count(group, nowMs);
  }

  /** Hands the promises on that waited, once all members have promised. */
  #count(group: number, nowMs: number): void {
    const member = this.#members.get(group);
    const replica = member?.replica ?? this.#o.replicas.get(group);
    if (replica === undefined) return;
    const held = this.#heldFor(group, replica.state.ballot);
    if (held.size === 0 || !this.#mayLead(replica, member?.doubt ?? init(false), held)) return;
    this.#held.delete(group);
    // Who is heard first may win it the election: that has to be the one with the best log.
    for (const one of [...held.values()].sort(byLog)) {
      replica.receive(one.message, one.node, nowMs);
      // It knows less to be chosen than that log leaves out: nobody leads without it.
      if (!counts(replica, one.promise.from)) break;
    }
    if (member !== undefined) this.#look(group, member);
  }

  #heldFor(group: number, ballot: Ballot): Map<string, Held> {
    const held = this.#held.get(group);
    const [one] = held?.values() ?? [];
    if (held !== undefined && one !== undefined && sameBallot(one.promise.ballot, ballot))
      return held;
    const none = new Map<string, Held>();
    this.#held.set(group, none);
    return none;
  }

  #mayLead(replica: Replica, doubt: Doubt, held: ReadonlyMap<string, Held>): boolean {
    const { group, votes, acked } = replica.state;
    const heard = new Set([group.id, ...votes.map(({ from }) => from)]);
    for (const [member, length] of Object.entries(acked)) if (length > 0) heard.add(member);
    const sure = [...heard].flatMap((from) => (held.has(from) ? [] : { from, sure: true }));
    const unsure = [...held.keys()].map((from) => ({ from, sure: false }));
    const members = group.members.filter(canBegin);
    const lost = this.#lost.get(replica.group) ?? [];
    return lead(doubt, { members, lost, heard: [...sure, ...unsure] }) !== undefined;
  }

  /** It has the log of a ballot that all have promised: its own, or one that it was asked to join. */
  #look(group: number, { replica, doubt }: Member): void {
    const { phase, logBallot } = replica.state;
    if (phase !== 'leader' && join(doubt, { ballot: logBallot }) === undefined) return;
    this.#members.delete(group);
    this.#o.trusted(group, replica);
  }
}

/** Whether a promise of this member was taken. */
const counts = ({ state: { phase, votes } }: Replica, from: string): boolean =>
  phase === 'leader' || votes.some((vote) => vote.from === from);

/**
 * A leader that all others have joined hands over, so that this one can join the next ballot with them: what it has
 * acknowledged in this one it may have forgotten.
 */
function letIn(replica: Replica, from: string, fellows: readonly string[]): void {
  const { phase, acked, group } = replica.state;
  const rest = fellows.filter((other) => other !== from);
  if (phase !== 'leader' || !group.members.includes(from)) return;
  if (rest.every((other) => (acked[other] ?? 0) > 0)) replica.relinquish();
}

/** It tells a replica of an epoch that it is not in yet, and does nothing else there. */
const isOfLater = (message: GroupMessage, { state }: Replica): boolean =>
  'ballot' in message && message.ballot.epoch > state.epoch;

const byLog = (a: Held, b: Held): number =>
  compareBallots(b.promise.logBallot, a.promise.logBallot) || b.length - a.length;
