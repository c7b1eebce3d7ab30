/**
 * Handles replicas that are in doubt: after a torn write, their log may lack their last promises
 * and accepted entries. This file covers both those replicas and how healthy members treat them.
 * The rules are in src/protocol/doubt.ts.
 *
 * Invariants:
 * - A replica in doubt takes part only in elections, and serves no clients.
 * - Its promise counts only together with the promises of all other members.
 * - It becomes a normal replica once it has joined a ballot that all members promised.
 * - Only an operator can declare a member lost, so that it is no longer waited for.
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
 * Messages about doubt are sent under the group's number plus this offset. No real group has such a
 * number, so earlier versions ignore them. A `question` asks either what the receiver has promised,
 * which `accepted` answers, or for a new ballot. A `promise` comes from a replica in doubt.
 */
const channel = 2 ** 33;
/** The `number` field of each kind of question. */
const asks = { promised: 0, ballot: 1 } as const;
/** The interval between requests for another member's promised ballot. */
const askMs = 300;
/**
 * The interval between requests for a new ballot. Each one leaves the group briefly without a
 * leader.
 */
const ballotMs = 3_000;
/** A replica that is in doubt for longer than this is replaced like a lost member. */
const patienceMs = 15_000;

export interface DoubtsOptions {
  /** The replicas that are not in doubt. */
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly send: (node: string, group: number, message: GroupMessage) => void;
  readonly nodeOf: (group: number, replica: string) => string;
  /** Whether enough members have disk space for an election without the given member. */
  readonly canElect?: ((replica: Replica, but: string) => boolean) | undefined;
  /** Called when a replica is no longer in doubt. */
  readonly trusted: (group: number, replica: Replica) => void;
}

interface Member {
  readonly replica: Replica;
  doubt: Doubt;
  askedMs: number;
  /**
   * When its timeout started, which restarts whenever another member first answers. Undefined
   * before the first tick.
   */
  beganMs: number | undefined;
}

interface Held {
  readonly promise: PromiseMessage;
  /** The length of the sender's log. */
  readonly length: number;
  readonly message: GroupMessage;
  readonly node: string;
}

/** The promise in a message, which may be the first part of a multi-part one. */
function promiseIn(message: GroupMessage): Pick<Held, 'promise' | 'length'> | undefined {
  if (message.type === 'promise') return { promise: message, length: end(message) };
  if (message.type !== 'partly' || message.message.type !== 'promise') return undefined;
  return { promise: message.message, length: end(message.message) + message.left };
}

/** The ballot that a message asks the receiver to join. */
function joinIn(message: GroupMessage): Ballot | undefined {
  if (message.type === 'join') return message.ballot;
  const isJoin = message.type === 'partly' && message.message.type === 'join';
  return isJoin ? message.message.ballot : undefined;
}

/**
 * Messages that a replica in doubt may handle, because they make no member rely on it: failure
 * detection, the end of a ballot, and catching up with a later epoch.
 */
const harmless: ReadonlySet<GroupMessage['type']> = new Set([
  ...(['question', 'answer', 'relinquish', 'holds', 'epoch', 'copy', 'copyAsk'] as const),
]);

export class Doubts {
  readonly #o: DoubtsOptions;
  readonly #members = new Map<number, Member>();
  /** The time of the last tick. */
  #nowMs = 0;
  /** For each group, the promises that are held back until all members have promised, by sender. */
  readonly #held = new Map<number, Map<string, Held>>();
  /**
   * For each group, the members declared permanently lost. This is not persisted, so the operator
   * must repeat it after a restart.
   */
  readonly #lost = new Map<number, readonly string[]>();

  constructor(o: DoubtsOptions) {
    this.#o = o;
  }

  /** Registers a replica as being in doubt. */
  add(group: number, replica: Replica): void {
    const doubt = init(true);
    this.#members.set(group, { replica, doubt, askedMs: -Infinity, beganMs: undefined });
  }

  /**
   * The replicas whose doubt may end soon. Like members that have just restarted, they are not
   * replaced.
   */
  get waiting(): readonly Replica[] {
    return [...this.#members.values()].flatMap((one) => (this.#isWaiting(one) ? one.replica : []));
  }

  /** The replicas whose doubt has timed out. They are rebuilt if their group has a leader. */
  get overdue(): readonly Replica[] {
    return [...this.#members.values()].flatMap((one) => (this.#isWaiting(one) ? [] : one.replica));
  }

  isWaiting(group: number): boolean {
    const member = this.#members.get(group);
    return member !== undefined && this.#isWaiting(member);
  }

  /** Whether the replica is waiting, and knows that it is a member of an epoch. */
  isWaitingMember(group: number): boolean {
    return this.isWaiting(group) && this.replicaOf(group)!.lasting.epoch > 0;
  }

  #isWaiting({ beganMs }: Member): boolean {
    return this.#nowMs - (beganMs ?? this.#nowMs) < patienceMs;
  }

  /** The group's replica on this node, if it is in doubt. */
  replicaOf(group: number): Replica | undefined {
    return this.#members.get(group)?.replica;
  }

  /**
   * Declares members of a group permanently lost. Returns false if the group is not on this node,
   * or too few members would remain.
   */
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

  /**
   * The other members that must respond. A member that could never start is excluded, since it has
   * promised and stored nothing.
   */
  #fellowsOf({ group, state }: Replica): readonly string[] {
    const { id, members } = state.group;
    const lost = this.#lost.get(group) ?? [];
    return members.filter((member) => member !== id && canBegin(member) && !lost.includes(member));
  }

  /** Closes a replica in doubt, because it is being replaced or the node is shutting down. */
  async end(group: number): Promise<void> {
    const member = this.#members.get(group);
    this.#members.delete(group);
    this.#lost.delete(group);
    await member?.replica.close();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#members.keys()].map((group) => this.end(group)));
  }

  /**
   * Sends a message for a local replica. The promises of a replica in doubt use the doubt channel.
   */
  send(node: string, group: number, message: GroupMessage): void {
    const isOfDoubt = this.#members.has(group) && promiseIn(message) !== undefined;
    this.#o.send(node, isOfDoubt ? group + channel : group, message);
  }

  /**
   * The ballot with which a local replica may campaign: `next` or a higher one. Undefined if it may
   * not campaign yet.
   */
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

  /**
   * Ticks the group's replica in doubt. Returns when to tick it again, or undefined if there is
   * none.
   */
  tick(group: number, nowMs: number): number | undefined {
    const member = this.#members.get(group);
    if (member === undefined) return undefined;
    this.#nowMs = nowMs;
    member.beganMs ??= nowMs;
    this.#ask(group, member, nowMs);
    member.replica.tick(nowMs);
    return nowMs;
  }

  /**
   * Asks the other members what they have promised. Once all have answered, asks the leader for a
   * new ballot.
   */
  #ask(group: number, member: Member, nowMs: number): void {
    const { replica, doubt, askedMs } = member;
    const fellows = this.#fellowsOf(replica);
    const unheard = fellows.filter((other) => doubt.told[other] === undefined);
    const isTold = unheard.length === 0;
    // A leader elected with this replica's vote would have to wait out its startup lease, so let
    // the current leader serve until then.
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

  /**
   * Handles a message that is about doubt or for a replica in doubt. Returns false for any other
   * message.
   */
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
      // This may be the last promise that the held ones were waiting for.
      this.#o.replicas.get(group)?.receive(message, node, nowMs);
      this.#count(group, nowMs);
    }
    return true;
  }

  /**
   * A member that sends a message is not lost after all. It may come to hold entries that only one
   * other member has.
   */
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
      // If no new leader could be elected, the current one continues to serve reads.
      if (member === undefined && this.#o.canElect?.(replica, message.from) !== false)
        letIn(replica, message.from, this.#fellowsOf(replica));
    } else if (message.type === 'question') {
      this.#o.send(node, group + channel, { type: 'accepted', ballot, from: own.id, length: 0 });
    } else if (message.type === 'accepted') {
      if (member === undefined) return;
      const told = { by: message.from, promised: message.ballot };
      // Restart the timeout, since machines may come up minutes apart. After the last answer, ask
      // for a ballot at once.
      if (this.#take(member, tell(member.doubt, told))) {
        member.askedMs = -Infinity;
        member.beganMs = nowMs;
      }
      // If the sender is in a later epoch, this makes the replica ask how that epoch started.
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

  /** Holds back a promise that counts only together with those of all other members. */
  #hold(group: number, message: GroupMessage, node: string, nowMs: number): void {
    const member = this.#members.get(group);
    const replica = member?.replica ?? this.#o.replicas.get(group);
    const found = promiseIn(message);
    if (replica === undefined || found === undefined) return;
    const { ballot, phase } = replica.state;
    const { promise } = found;
    if (phase === 'follower' || !sameBallot(ballot, promise.ballot)) {
      // The promise is not for this replica's campaign, and only informs it of another ballot.
      if (promise.ballot.replica !== replica.state.group.id) replica.receive(message, node, nowMs);
      return;
    }
    this.#heldFor(group, ballot).set(promise.from, { ...found, message, node });
    this.#count(group, nowMs);
  }

  /** Delivers the held promises once all members have promised. */
  #count(group: number, nowMs: number): void {
    const member = this.#members.get(group);
    const replica = member?.replica ?? this.#o.replicas.get(group);
    if (replica === undefined) return;
    const held = this.#heldFor(group, replica.state.ballot);
    if (held.size === 0 || !this.#mayLead(replica, member?.doubt ?? init(false), held)) return;
    this.#held.delete(group);
    // The first promise delivered may complete a quorum, so it must be the one with the best log.
    for (const one of [...held.values()].sort(byLog)) {
      replica.receive(one.message, one.node, nowMs);
      // The promise omits slots beyond the candidate's commit index, so it was not counted. The
      // candidate must not win without it.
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

  /**
   * Ends the doubt once the replica has the log of a ballot that all members promised, as its
   * leader or by joining it.
   */
  #look(group: number, { replica, doubt }: Member): void {
    const { phase, logBallot } = replica.state;
    if (phase !== 'leader' && join(doubt, { ballot: logBallot }) === undefined) return;
    this.#members.delete(group);
    this.#o.trusted(group, replica);
  }
}

/** Whether the candidate has counted this member's promise. */
const counts = ({ state: { phase, votes } }: Replica, from: string): boolean =>
  phase === 'leader' || votes.some((vote) => vote.from === from);

/**
 * Makes a leader step down once all other members have joined it, so that the replica in doubt can
 * join the next ballot with them. That replica may have forgotten what it acknowledged in the
 * current ballot.
 */
function letIn(replica: Replica, from: string, fellows: readonly string[]): void {
  const { phase, acked, group } = replica.state;
  const rest = fellows.filter((other) => other !== from);
  if (phase !== 'leader' || !group.members.includes(from)) return;
  if (rest.every((other) => (acked[other] ?? 0) > 0)) replica.relinquish();
}

/**
 * Whether the message is from a later epoch. Such a message only informs the replica that the epoch
 * exists.
 */
const isOfLater = (message: GroupMessage, { state }: Replica): boolean =>
  'ballot' in message && message.ballot.epoch > state.epoch;

const byLog = (a: Held, b: Held): number =>
  compareBallots(b.promise.logBallot, a.promise.logBallot) || b.length - a.length;
