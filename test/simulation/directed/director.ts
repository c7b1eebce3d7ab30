/**
 * Steers whole nodes through a behaviour of Replication or Membership. Each action becomes the
 * event that causes it: a message action releases a held frame, `Persisted` completes an fsync,
 * `Crash` cuts the power and `Advance` moves the clocks.
 *
 * A step counts as followed if the acting replica then agrees with the model on the variables that
 * the step changed. Nodes commit and reply as soon as they can, so they may be ahead of the model
 * in those respects. Whether the spec allows their steps is checked separately, in
 * test/simulation/stepChecker.ts.
 */
import type { Deviation, ModelBehaviour } from 'bisim';
import { base } from '../../../src/protocol/membership/state.ts';
import { sameBallot } from '../../../src/protocol/replication/ballot.ts';
import type { Ballot } from '../../../src/protocol/replication/ballot.ts';
import { nodeOf } from '../../../src/services/region/replicaNames.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import type { Until } from '../events.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { storageNodes } from '../simulatedRegion.ts';
import { DirectedClients } from './directedClients.ts';
import { directedGroup } from './heldMessages.ts';
import type { HeldMessage } from './heldMessages.ts';
import { directedLeaseMs, logNode } from './layout.ts';
import type { Layout } from './layout.ts';
import { added, changedName, constantsOf, none, stepsOf } from './specValues.ts';
import type { SpecConstants, SpecOperation, SpecStep } from './specValues.ts';
import { NotFollowed, Stage } from './stage.ts';

/** A client that every node has refused retries within this time. */
const retryUs = 25_000;
/** Within this time, nodes commit their items and archive and truncate their logs. */
const maintenanceUs = 2_000_000;
const copyUs = 60_000;
const plainPut: SpecOperation = { kind: 'put', key: 'k', expected: none };

export interface DirectorOptions {
  readonly region: SimulatedRegion;
  readonly behaviour: ModelBehaviour;
  readonly layout: Layout;
  readonly seed: number;
  readonly until: Until;
}

type Message = HeldMessage['message'];
type HeldOfType<T extends Message['type']> = HeldMessage & {
  readonly message: { readonly type: T };
};
type ActionHandler = (step: SpecStep, later: readonly SpecStep[]) => Promise<void> | void;

export class Director {
  readonly clients: DirectedClients;
  /** The first step that the nodes did not take. */
  deviation: Deviation | undefined;
  readonly #stage: Stage;
  readonly #layout: Layout;
  readonly #constants: SpecConstants;
  readonly #steps: readonly SpecStep[];
  /** The nodes' ballot for each ballot of the model. */
  readonly #ballots = new Map<number, Ballot>();
  /**
   * The offsets of the nodes' slots, and of their rounds in the first epoch, from those of the
   * model.
   */
  #slotOffset = 0;
  #roundOffset = 0;

  /** Must be created before the nodes start. */
  constructor({ region, behaviour, layout, seed, until }: DirectorOptions) {
    this.#layout = layout;
    this.#constants = constantsOf(behaviour);
    this.#steps = stepsOf(behaviour);
    const { Op, AtomicFsync = true } = this.#constants;
    const calls = this.#steps.flatMap(({ action, args }) => {
      if (action === 'Invoke') return args;
      return action === 'Put' ? args.slice(1) : [];
    });
    const operations = new Map(calls.map((call) => [call, Op?.[call] ?? plainPut]));
    this.clients = new DirectedClients(region, operations, seed);
    this.#stage = new Stage({
      region,
      clients: this.clients,
      until,
      shouldHoldSyncs: !AtomicFsync,
    });
  }

  /**
   * Follows the behaviour, and continues even after a deviation. A correct node refuses the step
   * that a mutant allows, and the later steps would expose a node that only seemed to refuse.
   */
  async follow(): Promise<void> {
    if (await this.#attempt(0, () => this.#reachInitialState())) {
      for (const [index, step] of this.#steps.entries()) {
        this.#stage.region.log(`step ${index + 1}: ${step.action}(${step.args.join(', ')})`);
        await this.#attempt(index + 1, () => this.#performStep(step, index));
        await this.#observe((replica) => replica.stateWithoutLeases.phase === 'leader');
      }
      await this.#observe(() => true);
    }
    this.#stage.release();
  }

  async #attempt(step: number, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof NotFollowed)) throw error;
      this.deviation ??= { step, reason: error.message };
      return false;
    }
  }

  /**
   * Sends a consistent read to the selected replicas. Query and Scan are not steps of the specs, so
   * they are checked against `Serving` here.
   */
  async #observe(isWanted: (replica: Replica) => boolean): Promise<void> {
    const answered = new Map<string, Replica>();
    for (const node of this.#layout.nodes.values()) {
      const replica = this.#stage.replicaOn(node);
      if (replica === undefined || !isWanted(replica)) continue;
      const wasServing = replica.serving;
      void this.clients.observe(node).then((isAnswered) => {
        if (isAnswered && !wasServing) answered.set(node, replica);
      });
    }
    await this.#stage.settle();
    for (const [node, { serving }] of answered) {
      if (!serving)
        this.#stage.region.failure ??= `${node} answers a consistent read without serving`;
    }
  }

  async #reachInitialState(): Promise<void> {
    const stage = this.#stage;
    const { Leader, Rounds = Infinity } = this.#constants;
    const node = this.#layout.nodes.get(Leader) ?? storageNodes[0];
    await stage.establishLeader(node);
    let isPrepared = false;
    void this.clients.prepare([...this.#layout.nodes.values()]).then(() => (isPrepared = true));
    await stage.waitFor(() => isPrepared, maintenanceUs, 'the clients do not start');
    await stage.establishLeader(node);
    const leader = stage.replicaOn(node)!;
    const { ballot, log } = leader.state;
    const initial = Math.max(...Object.values(this.#steps[0]?.before.promised ?? {}), 0);
    this.#ballots.set(initial, ballot);
    this.#slotOffset = log.length;
    this.#roundOffset = ballot.round - (initial % Rounds);
    leader.renew(stage.nowMs(node));
    await stage.settle();
    stage.startHolding();
    if (Leader !== none) return;
    leader.relinquish();
    await stage.advance(this.#grantUs);
  }

  get #grantUs(): number {
    const { leaseMs, driftMs } = this.#stage.region.config;
    return (leaseMs + driftMs + 1) * 1_000;
  }

  async #performStep(step: SpecStep, index: number): Promise<void> {
    const perform = this.#actions[step.action];
    if (perform === undefined) throw new NotFollowed('the nodes have no such action');
    await perform(step, this.#steps.slice(index + 1));
    await this.#stage.settle();
    const [name = ''] = step.args;
    if (this.#layout.nodes.has(name) && step.action !== 'Crash') this.#compareWithModel(name, step);
  }

  #compareWithModel(name: string, { action, before, after }: SpecStep): void {
    const state = this.#stage.replicaOn(this.#node(name))?.state;
    if (state === undefined) return;
    const check = (variable: string, isChanged: boolean, agrees: () => boolean): void => {
      if (isChanged && !agrees()) throw new NotFollowed(`${action} does not set ${variable}`);
    };
    for (const variable of ['promised', 'logBallot'] as const) {
      const ballot = after[variable][name]!;
      // A leader campaigns in the next epoch as soon as it enters that epoch.
      const isFirstOfEpoch =
        variable === 'promised' && ballot % (this.#constants.Rounds ?? 0) === 0;
      check(variable, before[variable][name] !== ballot, () =>
        isFirstOfEpoch
          ? state.epoch === after.epoch?.[name]
          : this.#isBallot(state[variable], ballot),
      );
    }
    const { length } = after.log[name]!;
    const isLogChanged = before.log[name]!.length !== length && action !== 'Copy';
    check('log', isLogChanged, () => state.log.length === length + this.#slotOffset);
    const phase = after.phase[name];
    check('phase', before.phase[name] !== phase, () =>
      phase === 'follower' ? state.phase !== 'leader' : state.phase === phase,
    );
    const commit = after.commit[name]!;
    const isCommitted = before.commit[name]! < commit && action !== 'Copy';
    check('commit', isCommitted, () => state.commit >= commit + this.#slotOffset);
  }

  #node(name: string): string {
    return this.#layout.nodes.get(name)!;
  }

  #replica(name: string): Replica {
    const replica = this.#stage.replicaOn(this.#node(name));
    if (replica === undefined) throw new NotFollowed('the replica is not running');
    return replica;
  }

  #isBallot(real: Ballot, ballot: number | undefined): boolean {
    const { Rounds = Infinity } = this.#constants;
    if (ballot === undefined) return false;
    const startsEpoch = ballot > 0 && ballot % Rounds === 0;
    const wanted = startsEpoch ? base(ballot / Rounds) : this.#ballots.get(ballot);
    return wanted !== undefined && sameBallot(real, wanted);
  }

  /** The held messages of a type and ballot for the acting replica, newest first. */
  #heldMessages<T extends Exclude<Message['type'], 'epoch'>>(
    name: string,
    type: T,
    ballot: number | undefined,
  ): HeldOfType<T>[] {
    return this.#stage
      .messagesTo(this.#node(name))
      .filter(
        ({ message }) =>
          message.type === type && 'ballot' in message && this.#isBallot(message.ballot, ballot),
      )
      .reverse() as HeldOfType<T>[];
  }

  #deliver(heldMessage: HeldMessage | undefined, type: string): Promise<void> {
    if (heldMessage === undefined) throw new NotFollowed(`no such ${type} message was sent`);
    return this.#stage.deliver(heldMessage);
  }

  /** Picks the renewal or grant whose remaining time is closest to `ticks`. */
  #nearestLease(
    all: readonly HeldOfType<'renew' | 'grant'>[],
    ticks: number,
  ): HeldMessage | undefined {
    const wantedMs = (ticks / this.#constants.Lease) * directedLeaseMs;
    const distance = ({ from, to, message }: HeldOfType<'renew' | 'grant'>): number => {
      const nowMs = this.#stage.nowMs(message.type === 'renew' ? from : to);
      return Math.abs(message.sentAtMs + directedLeaseMs - nowMs - wantedMs);
    };
    return all.toSorted((a, b) => distance(a) - distance(b))[0];
  }

  /** Models with `Lease = 0` omit leases, but the nodes always have them. */
  async #waitOutLeases(name: string): Promise<void> {
    const nowMs = this.#stage.nowMs(this.#node(name));
    const isWaiting = this.#replica(name).state.waits.some(({ untilMs }) => untilMs > nowMs);
    if (this.#constants.Lease === 0 && isWaiting) await this.#stage.advance(this.#grantUs);
  }

  async #acquireLease(name: string, ballot: number | undefined): Promise<void> {
    if (this.#constants.Lease > 0 || this.#replica(name).serving) return;
    this.#replica(name).renew(this.#stage.nowMs(this.#node(name)));
    await this.#stage.settle();
    for (const other of this.#layout.nodes.keys())
      this.#heldMessages(other, 'renew', ballot)[0]?.deliver();
    await this.#stage.settle();
    for (const grant of this.#heldMessages(name, 'grant', ballot)) grant.deliver();
    await this.#stage.settle();
  }

  readonly #request: ActionHandler = async ({ args: [name = '', call = ''], before }) => {
    const [client, node] = [this.clients.clientFor(call), this.#node(name)];
    const isLateCopy = before.calls !== undefined && before.calls[call]?.status !== 'invoked';
    if (isLateCopy || this.clients.hasReturned(call)) {
      const copy = client.redeliverByNode.get(node);
      if (copy === undefined) throw new NotFollowed('the call has returned already');
      return copy();
    }
    await this.#send(call, node, false);
  };

  /**
   * A call is invoked only when it is first sent. This makes the history stricter, never weaker.
   */
  async #send(call: string, node: string, isIntercepted: boolean): Promise<void> {
    const client = this.clients.clientFor(call);
    const { requestCount: requests } = client;
    client.admitTo(node, isIntercepted);
    this.clients.invoke(call);
    const isSent = (): boolean => client.requestCount > requests;
    await this.#stage.waitFor(isSent, retryUs, 'the client does not send its request');
    await this.#stage.settle();
  }

  readonly #read: ActionHandler = async (step, later) => {
    const [name = '', call] = step.args;
    // Membership's read action names no call, so the observers perform it.
    if (call === undefined) {
      if (!this.#replica(name).serving) throw new NotFollowed('the replica does not serve');
      return;
    }
    await this.#request(step, later);
    if (!this.clients.hasReturned(call)) throw new NotFollowed('the read is not answered');
  };

  /**
   * The client stops waiting, and its request stays in flight to the nodes that receive it in later
   * steps.
   */
  readonly #abandonAttempt: ActionHandler = async ({ args: [call = ''] }, later) => {
    const client = this.clients.clientFor(call);
    client.disconnect();
    await this.#stage.settle();
    for (const { action, args, before } of later) {
      const isRequest = (action === 'Put' || action === 'Recognize') && args[1] === call;
      if (!isRequest || before.calls?.[call]?.status === 'invoked') continue;
      const node = this.#node(args[0]!);
      if (!client.redeliverByNode.has(node) && !this.clients.hasReturned(call))
        await this.#send(call, node, true);
    }
  };

  /**
   * Builds a replica before it becomes a member, as the control plane does. A former member returns
   * under a new name.
   */
  async #buildReplica(name: string, source: string): Promise<Replica> {
    const node = this.#node(name);
    const { hosting } = this.#stage.region.machine(node).node ?? {};
    const old = this.#stage.replicaOn(node)?.state;
    if (old === undefined) void hosting?.build(directedGroup, source);
    else if (old.epoch > 0)
      void hosting?.resume(directedGroup, {
        kind: 'rebuildFromItems',
        replica: old.group.id,
        epoch: old.epoch,
        source,
      });
    const isBuilt = (): boolean => this.#stage.replicaOn(node)?.state.epoch === 0;
    await this.#stage.waitFor(isBuilt, copyUs, 'the new replica is not built');
    return this.#replica(name);
  }

  readonly #actions: Readonly<Record<string, ActionHandler>> = {
    StartElection: async ({ args: [name = '', text] }) => {
      const { Rounds = Infinity } = this.#constants;
      const [replica, ballot] = [this.#replica(name), Number(text)];
      if (!this.#constants.Storage.has(name))
        throw new NotFollowed('a log replica never campaigns');
      const round = (ballot % Rounds) + (replica.state.epoch === 1 ? this.#roundOffset : 0);
      // The model's ballots may skip rounds.
      for (let roundsLeft = round - replica.state.promised.round; roundsLeft > 0; roundsLeft -= 1)
        replica.campaign();
      if (replica.state.phase === 'follower') replica.campaign();
      this.#ballots.set(ballot, replica.state.ballot);
    },
    Promise: ({ args: [name = ''], after }) =>
      this.#deliver(this.#heldMessages(name, 'prepare', after.promised[name])[0], 'prepare'),
    ReceivePromise: ({ args: [name = ''], before, after }) => {
      const sent = [...before.msgs].filter(
        (m) => m.type === 'promise' && m.bal === before.ballot[name],
      );
      const senders = [
        ...added(before.votes[name]!, after.votes[name]!).map(({ from }) => from),
        ...added(before.msgs, after.msgs).flatMap(({ to }) => to ?? []),
        ...sent.map(({ from }) => from),
      ];
      const held = this.#heldMessages(name, 'promise', before.ballot[name]);
      return this.#deliver(
        held.find(({ from }) => from === this.#node(senders[0] ?? '')),
        'promise',
      );
    },
    Join: ({ args: [name = ''], after }) => {
      const end = after.log[name]!.length + this.#slotOffset;
      const held = this.#heldMessages(name, 'join', after.logBallot[name]);
      const exact = held.find(({ message }) => message.start + message.entries.length === end);
      return this.#deliver(exact ?? held[0], 'join');
    },
    Accept: ({ args: [name = ''], after }) => {
      const end = after.log[name]!.length + this.#slotOffset;
      const ballots = [after.logBallot[name], ...[...after.msgs].map(({ bal }) => bal)];
      const held = ballots.flatMap((ballot) => this.#heldMessages(name, 'accept', ballot));
      const exact = held.find(({ message }) => message.slot === end);
      return this.#deliver(exact ?? held.find(({ message }) => message.slot < end), 'accept');
    },
    ReceiveAccepted: ({ args: [name = ''], before, after }) => {
      const sender = changedName(before.acked[name]!, after.acked[name]!) ?? '';
      const length = (after.acked[name]![sender] ?? 0) + this.#slotOffset;
      // One fsync may cover several slots, and then only the last is acknowledged.
      const held = this.#heldMessages(name, 'accepted', before.ballot[name])
        .filter(({ from, message }) => from === this.#node(sender) && message.length >= length)
        .sort((a, b) => a.message.length - b.message.length);
      return this.#deliver(held[0], 'accepted');
    },
    Commit: async ({ args: [name = ''] }) => {
      await this.#waitOutLeases(name);
      this.#replica(name).settle();
    },
    LearnCommit: ({ args: [name = ''], before, after }) => {
      const slot = after.commit[name]! + this.#slotOffset;
      const ballots = [before.logBallot[name], ...[...before.msgs].map(({ bal }) => bal)];
      const held = ballots.flatMap((ballot) => this.#heldMessages(name, 'commit', ballot));
      return this.#deliver(held.find(({ message }) => message.slot === slot) ?? held[0], 'commit');
    },
    Resend: ({ args: [name = ''] }) => this.#replica(name).resend(),
    Persisted: async ({ args: [name = ''], after }) => {
      while (this.#replica(name).state.unsynced.length > after.unsynced![name]!.length) {
        const isCompleted = await this.#stage.completeSync(this.#node(name));
        if (!isCompleted) throw new NotFollowed('no fsync is waiting');
      }
    },
    Renew: ({ args: [name = ''] }) =>
      this.#replica(name).renew(this.#stage.nowMs(this.#node(name))),
    Grant: ({ args: [name = ''], before, after }) => {
      const [grant] = added(before.msgs, after.msgs);
      const held = this.#heldMessages(name, 'renew', grant?.bal ?? before.promised[name]);
      return this.#deliver(this.#nearestLease(held, grant?.left ?? this.#constants.Lease), 'renew');
    },
    ReceiveGrant: async ({ args: [name = ''], before, after }) => {
      const sender = changedName(before.held[name]!, after.held[name]!) ?? '';
      const held = this.#heldMessages(name, 'grant', before.ballot[name]);
      const fromSender = held.filter(({ from }) => from === this.#node(sender));
      await this.#deliver(this.#nearestLease(fromSender, after.held[name]![sender] ?? 0), 'grant');
      const untilMs = this.#replica(name).state.held[this.#replica(sender).state.group.id] ?? 0;
      if (untilMs <= this.#stage.nowMs(this.#node(name)))
        throw new NotFollowed('the grant has expired');
    },
    Relinquish: ({ args: [name = ''] }) => void this.#replica(name).relinquish(),
    ReceiveRelinquish: ({ args: [name = ''], after }) =>
      this.#deliver(
        this.#heldMessages(name, 'relinquish', after.relinquished![name])[0],
        'relinquish',
      ),
    Advance: async ({ args: [slow = none] }) => {
      const node = this.#layout.nodes.get(slow);
      const resume =
        node === undefined ? undefined : this.#stage.region.machine(node).proc?.freeze();
      await this.#stage.advance(this.#layout.tickUs);
      resume?.();
    },
    Suspend: async ({ args: [name = ''] }) => {
      const machine = this.#stage.region.machine(this.#node(name));
      machine.isTrusted = false;
      const resume = machine.proc!.freeze();
      await this.#stage.advance(this.#layout.tickUs);
      resume();
      machine.proc!.synchronizeWallClock();
      // A node compares its clocks before it handles anything.
      await this.#observe(() => true);
      machine.isTrusted = true;
    },
    Invoke: () => undefined,
    Put: this.#request,
    Recognize: this.#request,
    StrongRead: this.#read,
    EventualRead: this.#read,
    Reply: async ({ args: [name = '', call = ''], before }) => {
      this.#replica(name).settle();
      await this.#stage.settle();
      const isAwaited = before.calls?.[call]?.status === 'taken';
      if (isAwaited && !this.clients.hasReturned(call))
        throw new NotFollowed('the call is not answered');
    },
    AskAgain: this.#abandonAttempt,
    Overdue: this.#abandonAttempt,
    GiveUp: ({ args: [call = ''] }) => this.clients.clientFor(call).disconnect(),
    Crash: ({ args: [name = ''] }) => this.#stage.region.powerOff(this.#node(name), () => false),
    Restart: ({ args: [name = ''] }) => this.#stage.restart(this.#node(name)),
    Reconfigure: async ({ args: [name = '', plan = ''], before }) => {
      const leader = this.#replica(name);
      const members: string[] = [];
      const { epoch, members: planned } = this.#constants.Plan![plan]!;
      for (const member of planned) {
        const present = leader.state.group.members.find(
          (id) => nodeOf(undefined, id) === this.#node(member),
        );
        members.push(
          present ?? (await this.#buildReplica(member, this.#node(name))).state.group.id,
        );
      }
      await this.#acquireLease(name, before.ballot[name]);
      const storage = members.filter((id) => nodeOf(undefined, id) !== logNode);
      leader.reconfigure({ epoch, members, storage });
    },
    Announce: ({ args: [name = ''] }) => {
      const ownNode = this.#node(name);
      for (const node of this.#layout.nodes.values())
        if (node !== ownNode) this.#replica(name).announce(node);
    },
    Install: async ({ args: [name = ''], after }) => {
      const epoch = after.epoch![name];
      const newest = (): HeldMessage | undefined =>
        this.#stage
          .messagesTo(this.#node(name))
          .findLast(({ message }) => message.type === 'epoch' && message.epoch === epoch);
      await this.#deliver(newest(), 'epoch');
      // A replica that lacks the log copies it, and then receives the announcement again.
      if (this.#replica(name).state.epoch === epoch) return;
      await this.#stage.advance(copyUs);
      await this.#deliver(newest(), 'epoch');
      await this.#deliver(newest(), 'epoch');
    },
    Copy: async (step, later) => {
      const [name = '', source = ''] = step.args;
      const replica = await this.#buildReplica(name, this.#node(source));
      replica.copyLogFrom(this.#node(source));
      const slots = step.after.commit[name]! + this.#slotOffset;
      await this.#stage.runTimers(
        () => replica.progress.copied >= slots,
        maintenanceUs,
        'the log is not copied',
      );
      await this.#stage.settle();
      if (step.after.epoch![name]! > replica.state.epoch)
        await this.#actions['Install']!(step, later);
    },
    Keep: ({ args: [name = ''], after }) => {
      const [{ floor }, slots] = [this.#replica(name), after.kept![name]! + this.#slotOffset];
      return this.#stage.runTimers(
        () => floor.kept >= slots,
        maintenanceUs,
        'the commit is not persisted',
      );
    },
    Truncate: ({ args: [name = ''], after }) => {
      const [replica, slots] = [this.#replica(name), after.first![name]! + this.#slotOffset];
      return this.#stage.runTimers(
        () => replica.stateWithoutLeases.log.base >= slots,
        maintenanceUs,
        'the log is not truncated',
      );
    },
  };
}
