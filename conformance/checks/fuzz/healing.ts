/**
 * The judge of progress. A run ends by healing the network and scheduling fairly: all messages
 * arrive, ordinary timers fire in turn, and a timeout fires only while nothing moves, at a node that
 * hears no leader. The nodes must serve and converge in each of up to three phases:
 *
 * 1. While the nodes stay down that the schedule has left down.
 * 2. With all nodes up. Those that have returned must catch up without a new write.
 * 3. After one more change of membership.
 *
 * The leader is known from `role` or `leader` in the views, or else it is the node that acknowledged
 * the write.
 *
 * Consensus is live only if timeouts eventually exceed the time that the work takes. A leader may
 * need a round per entry to repair a follower's log, with no change in any view, and starts again
 * after each election. The wait before a timeout therefore grows in proportion to the time spent.
 *
 * A phase that fails is repeated without the undeclared promise that may be to blame (`promises.ts`).
 *
 * Invariant: the healing depends only on the run's setup, seed and schedule, so it need not be stored.
 */
import { crc32 } from 'node:zlib';
import { Random } from '../../base/runtime/random.ts';
import type { ClientOperation, ClusterRun } from './clusterRun.ts';
import { compareTerms, configurationOf } from './membership.ts';
import type { ClusterEvent, EventChoice } from './network.ts';
import { isTolerable } from './outages.ts';
import { isDeclared, type ProgressPromise } from './promises.ts';
import type { Description } from './protocol.ts';
import { choicesOf, convergingFields, Service, takeInTurn } from './service.ts';
import { Suspicion } from './suspicion.ts';

/** Some protocols never fall silent, so a round delivers only this many new messages per link. */
const deliveriesPerRound = 12;
/** It also delivers those that were already waiting, up to this many. */
const backlogMax = 50;
/** The first timeout fires after this many rounds without a change, or in any case after the second. */
const stalledRounds = 3;
const busyRounds = 25;
/** A node misses its leader after this many rounds without a message from it. */
const silentRounds = 12;
/** The nodes are finally left alone for this many rounds, plus one for each earlier client call. */
const calmRoundsMin = 60;
/** Without a leader there is no repair to wait for, so the wait grows this much more slowly. */
const electionSpeedup = 4;
/** If progress is waived, healing only serves the other judges, and is not worth a long wait. */
const waivedRoundsMax = 12;
/** The most further writes that the nodes which are down will have missed. */
const missedWritesMax = 4;

/**
 * Returns the write that was acknowledged after healing, if the cluster has clients and progresses.
 * A `patience` below 1 shortens the wait, so that a failure of progress is only a suspicion.
 */
export function healAndServe(run: ClusterRun, patience = 1): Promise<ClientOperation | undefined> {
  return new Healing(run, patience).complete();
}

/** The state of one phase. All times are rounds since the healing began. */
interface Phase {
  /** Begins a sentence that "still" continues. */
  readonly subject: string;
  readonly startedAt: number;
  readonly roundsMax: number;
  /** Whether the write was served before the phase. */
  hasOldWrite: boolean;
  states: string;
  changedAt: number;
  timedOutAt: number;
  /** The rounds that went to elections. */
  leaderlessRounds: number;
  /** Whether a node was kept from timing out, because it had a leader. */
  hasWithheldTimeout: boolean;
  /** What the nodes had not done when the wait for them ended. */
  failure?: string | undefined;
}

class Healing {
  readonly #description: Description;
  readonly #suspicion: Suspicion;
  readonly #service: Service;
  readonly #random: Random;
  readonly #deliveries: EventChoice[];
  readonly #timers: EventChoice[];
  readonly #timeouts: EventChoice[];
  /** The more timeouts there are, the more slowly the wait grows, so that each has several turns. */
  readonly #roundsPerWait: number;
  #round = 0;
  /** Whether nodes have returned from an outage, and are yet to catch up. */
  #isCatchingUp = false;
  readonly #run: ClusterRun;
  readonly #patience: number;

  constructor(run: ClusterRun, patience: number) {
    this.#run = run;
    this.#patience = patience;
    this.#description = run.setup.nodes.description;
    this.#suspicion = new Suspicion(run);
    this.#service = new Service(run, this.#suspicion);
    this.#random = new Random(run.seed, crc32(run.setup.network.down.join()));
    this.#deliveries = choicesOf(run, 'deliver').filter(({ kind }) => kind === 'deliver');
    this.#timers = choicesOf(run, 'timer', 'time');
    this.#timeouts = choicesOf(run, 'timeout');
    this.#roundsPerWait = Math.max(4, this.#timeouts.length);
  }

  async complete(): Promise<ClientOperation | undefined> {
    const run = this.#run;
    const service = this.#service;
    const random = this.#random;
    const { down } = run.setup.network;
    for (const choice of choicesOf(run, 'partition'))
      if (choice.kind === 'heal') await run.takeIfPossible(choice);
    if (down.length > 0) await this.#endureOutage(down);
    const cause = down.length > 0 ? `${down.join(', ')} came back` : 'the network healed';
    if (!(await this.#settle(`after ${cause}, the nodes`))) return undefined;
    this.#isCatchingUp = false;
    if (this.#canChangeMembers && random.below(2) === 0) {
      service.demandChange(random);
      if (!(await this.#settle('after a further proposal, the healed nodes'))) return undefined;
    }
    run.isProgressJudged = true;
    run.finalMembers = this.#suspicion.configuration.members;
    run.finalView = run.views.get(service.replicas[0]!)!;
    run.unequalField = convergingFields({}, run.finalView).find(
      (field) => service.differingIn(field).length > 0,
    );
    return service.servedWrite;
  }

  get #canChangeMembers(): boolean {
    const { nodes, changes } = this.#description;
    const { voters } =
      configurationOf(this.#run.views.get(this.#service.replicas[0]!)!, nodes) ?? {};
    // A library may refuse every change that is offered to its last voter.
    return changes.length > 0 && (voters?.length ?? 0) > 1;
  }

  async #endureOutage(down: readonly string[]): Promise<void> {
    const run = this.#run;
    const service = this.#service;
    const random = this.#random;
    const { network } = run.setup;
    const subject = `with ${down.join(', ')} down, the other nodes`;
    // A saved schedule may predate the cluster's declaration.
    const isPromised = down.length <= (this.#description.tolerates ?? Infinity);
    let isServing = isPromised && (await this.#settle(subject));
    // More writes fill a leader's window, and a compaction after them calls for a snapshot.
    const missedWrites = random.below(2) * (1 + random.below(missedWritesMax));
    for (let left = missedWrites; isServing && left > 0; left -= 1) {
      if (left === 1)
        for (const choice of choicesOf(run, 'fault'))
          if (random.below(4) > 0) await run.takeIfPossible(choice);
      service.demandWrite();
      isServing = await this.#settle(subject);
    }
    run.isOutageJudged = isServing;
    this.#isCatchingUp = true;
    const { loss } = this.#description.network;
    await run.takeIfPossible(network.recovery(loss && random.below(4) > 0));
    for (const node of this.#description.restarts && random.below(3) === 0 ? down : [])
      await run.takeIfPossible(network.choiceById.get(`restart at ${node}`)!);
    service.demandReads();
    if (!loss || random.below(2) === 0) return;
    // The first attempt to repair them is lost too, so that it must be repeated.
    for (const choice of this.#timers) await run.takeIfPossible(choice);
    await this.#deliver(1 + random.below(4));
    await run.takeIfPossible(network.outage(down)!);
    await run.takeIfPossible(network.recovery(true));
  }

  /** Returns whether the nodes did all that was asked. If they had to and did not, the run fails. */
  async #settle(subject: string): Promise<boolean> {
    const run = this.#run;
    const service = this.#service;
    const startedAt = this.#round;
    const eventsBefore = run.decisions.length;
    // A leader that backs off exponentially waits about as long again as its follower was away.
    const roundsMax = this.#roundsPerWait * (calmRoundsMin + run.history.length) + 2 * startedAt;
    const phase: Phase = {
      subject,
      startedAt,
      roundsMax: Math.ceil(this.#patience * roundsMax),
      hasOldWrite: service.servedWrite !== undefined,
      states: '',
      changedAt: startedAt,
      timedOutAt: startedAt,
      leaderlessRounds: 0,
      hasWithheldTimeout: false,
    };
    const isServing = await this.#runRounds(phase);
    if (phase.failure === undefined) return isServing;
    const promise = this.#undeclaredPromiseOf(phase);
    if (promise === undefined) return this.#fail(phase.failure);
    run.unkeptPromises.set(promise, phase.failure);
    run.wastedEvents += run.decisions.length - eventsBefore;
    if (promise === 'outage') {
      service.demandWrite();
      if (run.setup.network.down.length > 0) return false;
    }
    return this.#settle(subject);
  }

  /** A promise that the failed phase relied on, although the cluster has not made it. */
  #undeclaredPromiseOf({ hasWithheldTimeout }: Phase): ProgressPromise | undefined {
    const run = this.#run;
    const { network, waivers } = run.setup;
    if (waivers.has('progress')) return undefined;
    const { awaitedPromise } = this.#service;
    const isDueToOutage = network.down.length > 0 && awaitedPromise !== 'answers';
    const suspects: (ProgressPromise | undefined)[] = [
      isDueToOutage ? 'outage' : awaitedPromise,
      this.#isCatchingUp ? 'outage' : undefined,
      hasWithheldTimeout ? 'repair' : undefined,
    ];
    return suspects.find(
      (each) => each && !run.unkeptPromises.has(each) && !isDeclared(each, run.setup),
    );
  }

  async #runRounds(phase: Phase): Promise<boolean> {
    const run = this.#run;
    const service = this.#service;
    const suspicion = this.#suspicion;
    const { down } = run.setup.network;
    const { startedAt } = phase;
    while (!run.isOver && this.#hasTime(phase)) {
      this.#round += 1;
      await this.#deliverAll();
      await service.call(this.#round);
      await this.#deliverAll();
      if (run.isOver || (down.length > 0 && !isTolerable(down, run.views))) return false;
      if (service.problem === undefined) return true;
      const { servedWrite } = service;
      if (servedWrite !== undefined && !phase.hasOldWrite)
        suspicion.noteServer(run.servers[servedWrite.process as number]!);
      for (const choice of this.#timers) await run.takeIfPossible(choice);
      if (run.hasShownLeader && suspicion.leader === undefined) phase.leaderlessRounds += 1;
      if (this.#isStalled(phase)) await this.#timeOut(phase);
      if (phase.failure !== undefined) return false;
      // A state that may be excused is not worth the whole wait.
      const mayEnd = this.#round - startedAt === 2 * calmRoundsMin && service.excused.length === 0;
      if (mayEnd && suspicion.excuse !== undefined) break;
    }
    return !run.isOver && (service.problem === undefined || this.#giveUp(phase));
  }

  #hasTime({ startedAt, roundsMax, leaderlessRounds }: Phase): boolean {
    const rounds = this.#round - startedAt;
    if (this.#run.setup.waivers.has('progress'))
      return rounds < waivedRoundsMax + Math.min(leaderlessRounds, calmRoundsMin);
    if (rounds < roundsMax) return true;
    const { leader } = this.#suspicion;
    return (
      rounds < 1.5 * roundsMax &&
      leader !== undefined &&
      this.#timeouts.some(({ event }) => this.#mayBeRetry(event))
    );
  }

  /** A timeout that has not changed a term or role in this run may only be a retransmission. */
  #mayBeRetry(event: ClusterEvent): boolean {
    return event.type === 'timeout' && !this.#run.electionTimeouts.has(event.name);
  }

  #waitOf({ startedAt, leaderlessRounds }: Phase): number {
    const rounds = this.#round - startedAt - leaderlessRounds * (1 - 1 / electionSpeedup);
    return Math.floor(rounds / this.#roundsPerWait);
  }

  #isStalled(phase: Phase): boolean {
    const round = this.#round;
    const { states } = this.#service;
    if (states !== phase.states) [phase.states, phase.changedAt] = [states, round];
    const wait = this.#waitOf(phase);
    return (
      round - phase.changedAt >= stalledRounds + wait ||
      round - phase.timedOutAt >= busyRounds + wait
    );
  }

  async #timeOut(phase: Phase): Promise<void> {
    const run = this.#run;
    const round = this.#round;
    const service = this.#service;
    const suspicion = this.#suspicion;
    const timeouts = this.#timeouts;
    const needsElections = this.#description.needsElections || !run.expects('repair');
    const leader = needsElections ? undefined : suspicion.leader;
    phase.hasWithheldTimeout ||= leader !== undefined && timeouts.length > 0;
    const since = round - silentRounds - this.#waitOf(phase);
    const suspects =
      leader === undefined
        ? run.setup.network.up
        : since > phase.startedAt
          ? suspicion.suspectsOf(leader, since)
          : [];
    phase.changedAt = round;
    phase.timedOutAt = round;
    // Without a leader that they hear, nodes may learn only from the next write what they missed.
    if (service.isWriteOutdated || (phase.hasOldWrite && suspects.length > 0)) {
      phase.hasOldWrite = false;
      service.demandWrite();
    }
    service.retrySoon();
    if (suspicion.leader !== undefined) await service.leaveJointConfiguration(suspicion.leader);
    const isDue = (event: ClusterEvent): boolean =>
      'node' in event && suspects.includes(event.node);
    const isOverdue = round - phase.startedAt >= phase.roundsMax;
    if ((await takeInTurn(run, timeouts, isDue)) || !isOverdue) return;
    const summary = this.#summaryOf(phase);
    const fired = await takeInTurn(run, timeouts, (event) => this.#mayBeRetry(event));
    // It was an election after all, and must not get the credit for what follows.
    if (fired !== undefined && !this.#mayBeRetry(fired.event)) phase.failure = summary;
  }

  async #giveUp(phase: Phase): Promise<false> {
    const run = this.#run;
    const service = this.#service;
    const suspicion = this.#suspicion;
    const { excuse, leader, stranded } = suspicion;
    if (excuse === undefined) phase.failure = this.#summaryOf(phase);
    else run.progressExcuse = excuse;
    if (leader === undefined || excuse === undefined || service.excused.length > 0) return false;
    // The other nodes must still serve and converge, unless a stranded one deposes their leader.
    const before = run.views.get(leader)!;
    service.excused = stranded;
    const retry = { ...phase, startedAt: this.#round, leaderlessRounds: 0 };
    await this.#runRounds(retry);
    service.excused = suspicion.stranded;
    const stays = suspicion.leader === leader && compareTerms(before, run.views.get(leader)!) === 0;
    if (stays && !this.#hasTime(retry)) phase.failure = this.#summaryOf(phase);
    service.excused = [];
    return false;
  }

  #summaryOf({ subject, startedAt }: Phase): string | undefined {
    const { problem } = this.#service;
    if (problem === undefined) return undefined;
    const { leader } = this.#suspicion;
    const reign = leader === undefined ? 'no node leads' : `${leader} leads`;
    const rounds = `${this.#round - startedAt} rounds of timers and messages`;
    return `${subject} still ${problem} after ${rounds}${this.#run.hasShownLeader ? `; ${reign}` : ''}`;
  }

  #fail(summary: string): false {
    const run = this.#run;
    run.isProgressJudged = true;
    run.report({ kind: 'progress', name: 'progress', summary, details: this.#advice });
    return false;
  }

  /** How the adapter of a correct cluster can cause the failure. */
  get #advice(): string | undefined {
    if (this.#service.awaitsOnlyOpenCalls)
      return 'A call of the library never returned. Count in `openCalls` only the calls that must.';
    if (this.#service.awaitedPromise === 'answers')
      return 'If such a node is not meant to serve reads, its handler must return false or call `reply.fail`.';
    if (this.#run.setup.network.down.length > 0)
      return 'If the cluster does not promise to survive this, set `tolerates` to the number of nodes that may be down. If some nodes do not vote, show `voters` in the views.';
    return this.#suspicion.leader !== undefined &&
      !this.#description.needsElections &&
      this.#run.expects('repair')
      ? 'This is usually a real bug: the leader stays, because no election starts at a node that hears it. Set `needsElections` only if the cluster is designed to wait for one.'
      : undefined;
  }

  #deliverAll(): Promise<void> {
    const { network } = this.#run.setup;
    const links = network.links.filter((link) => !network.isHeld(link));
    const backlog = Math.max(...links.map(({ queue }) => queue.length));
    return this.#deliver(deliveriesPerRound + Math.min(backlog, backlogMax));
  }

  /** Each turn delivers one message per link. */
  async #deliver(turnsMax: number): Promise<void> {
    for (let turn = 0, isBusy = true; isBusy && turn < turnsMax; turn += 1) {
      isBusy = false;
      for (const choice of this.#deliveries) {
        const { link } = choice.event as ClusterEvent & { type: 'deliver' };
        if (link.queue.length === 0 || !(await this.#run.takeIfPossible(choice))) continue;
        this.#suspicion.noteDelivery(link, this.#round);
        isBusy = true;
      }
    }
  }
}
