/**
 * The healer monitors the nodes. When a member is lost or makes no progress, it sends the nodes the
 * requests that move the leader or add a replacement. It persists nothing, and learns the location
 * of replicas from the nodes.
 *
 * Invariant: no read or write waits for the healer. See src/services/control/healing/healingPlan.ts for why it
 * is safe to run two healers at once.
 */
import type { Logger } from 'pino';
import type { Clock, Timer } from '../../../platform/clock.ts';
import type { Address, Wire } from '../../../platform/wire.ts';
import { HealingPlanner } from './healingPlan.ts';
import type { ChangeRequest } from './healingPlan.ts';
import { Attempts } from './attempts.ts';
import type { PolledNode } from './polledRegion.ts';
import { Probation, probationStallFactor, relapseWindowMs } from './probation.ts';
import { stalledAfterMs } from '../../node/status/stallMonitor.ts';
import { LeaderBalancer } from './leaderBalance.ts';
import { NodeControlClient } from '../nodeControlClient.ts';
import { suspectLeaseFraction } from '../../node/hosting/electionTimes.ts';
import { findControlPlaneMismatch } from '../../region/handshakeInfo.ts';
import type { GroupConfig, RegionConfig } from '../../region/regionConfig.ts';
import { whyTooOld } from '../../region/releases.ts';
import { fetchNodeStatus } from '../../node/status/nodeStatus.ts';
import type { NodeStatus } from '../../node/status/nodeStatus.ts';

export interface HealerOptions {
  readonly region: RegionConfig;
  readonly wire: Wire;
  readonly clock: Clock;
  /** Must return the same object as on the previous call if the page has not changed. */
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
  readonly logger: Logger;
  /**
   * Returns the groups that exist in addition to those in the config. Must return the same array
   * while they are unchanged.
   */
  readonly placedGroups?: () => readonly GroupConfig[];
  /** Returns write units per second, by group number. */
  readonly writeRates?: () => ReadonlyMap<number, number>;
  /**
   * A node that has not responded for this long has failed. By default, this is derived from the
   * lease duration.
   */
  readonly failedMs?: number;
  /** The nodes' stall timeout, if their limits set one. */
  readonly stallMs?: number | undefined;
}

/**
 * A node that has not responded for this multiple of the lease duration has failed. That is twice
 * as long as a follower waits before it suspects its leader.
 */
const failureLeaseFactor = 2 * suspectLeaseFraction;
/** Long enough for a process that has exited to be restarted. */
const failureTimeoutMsMin = 2_000;
export function failedAfterMs(leaseMs: number): number {
  return Math.max(failureTimeoutMsMin, Math.ceil(leaseMs * failureLeaseFactor));
}
const tickMs = 250;
/** The interval between passes while there is nothing to heal. */
const idleIntervalMs = 5_000;
const degradedIntervalMs = 500;
const requestTimeoutMs = 1_000;
/** How long a copy that is not a member yet must be unwanted before it is retired (deleted). */
const retireDelayMs = 3_000;
/** The pause between two leader moves, long enough for the first group to elect its new leader. */
const leaderMoveMs = 1_000;
/** The maximum number of copies that one pass starts. */
const copiesPerPassMax = 512;
/** The maximum number of hand-overs in one pass. A node runs only a few dozen elections at once. */
const handOversPerPassMax = 32;
const startsCopy = ({ op }: ChangeRequest): boolean =>
  op.kind === 'build' || op.kind === 'rebuildFromItems';

class NodeMonitor {
  /**
   * The ID of the process that last responded, which changes on every restart. A new process may
   * have lost data that the previous one had.
   */
  run: unknown;
  lastResponseMs: number;
  isProbing = false;
  /** Whether a pass has been scheduled since the node failed. */
  isFailureHandled = false;
  /** When the node last responded after a restart, or after it had counted as failed. */
  returnedMs = -Infinity;
  /**
   * Until when the node counts as flapping, because it returned without having restarted. A silence
   * that begins before then is a failure only after the stall timeout.
   */
  flappingUntilMs = -Infinity;

  get isFlapping(): boolean {
    return this.lastResponseMs < this.flappingUntilMs;
  }

  constructor(nowMs: number) {
    this.lastResponseMs = nowMs;
  }
}

export class Healer {
  readonly #options: HealerOptions;
  readonly #nodes: ReadonlyMap<string, NodeMonitor>;
  readonly #client: NodeControlClient;
  readonly #leaderBalancer = new LeaderBalancer();
  readonly #timer: Timer;
  readonly #failureTimeoutMs: number;
  readonly #stallMs: number;
  readonly #probation: Probation;
  readonly #attempts: Attempts;
  /**
   * The requests of the last pass, so that a request that is repeated over several passes is logged
   * only once.
   */
  #lastRequests: ReadonlyMap<string, ChangeRequest> = new Map();
  /** The nodes' statuses in the last pass, if it found nothing to heal. */
  #healthyStatuses: readonly (NodeStatus | undefined)[] = [];
  #tableGroups: readonly GroupConfig[] = [];
  /** When each delayed request was first planned. */
  #plannedSinceMs = new Map<string, number>();
  #nextPassMs = 0;
  #lastTickMs: number;
  /** The mismatch that was last logged as the reason for suspending healing. */
  #loggedMismatch: string | undefined;
  #isPassRunning = false;
  #isClosed = false;

  constructor(options: HealerOptions) {
    this.#options = options;
    const { clock, region } = options;
    this.#failureTimeoutMs = options.failedMs ?? failedAfterMs(region.leaseMs);
    this.#stallMs = options.stallMs ?? stalledAfterMs(region.leaseMs);
    this.#probation = new Probation(this.#stallMs);
    this.#attempts = new Attempts(this.#stallMs);
    const nowMs = clock.nowMs();
    this.#lastTickMs = nowMs;
    this.#nodes = new Map(region.nodes.map(({ id }) => [id, new NodeMonitor(nowMs)]));
    this.#client = new NodeControlClient(options);
    this.#timer = clock.every(tickMs, () => this.#tick());
  }

  /** Extends the nodes' deadlines by any time for which this process itself was stalled. */
  #discountOwnStall(): void {
    const nowMs = this.#options.clock.nowMs();
    const stalledMs = nowMs - this.#lastTickMs - tickMs;
    this.#lastTickMs = nowMs;
    if (stalledMs < tickMs) return;
    for (const node of this.#nodes.values())
      node.lastResponseMs = Math.min(nowMs, node.lastResponseMs + stalledMs);
  }

  #tick(): void {
    this.#discountOwnStall();
    for (const { id, http } of this.#options.region.nodes) {
      this.#probe(id, http).catch((error: unknown) =>
        this.#options.logger.warn({ err: error, node: id }, 'node check failed'),
      );
    }
    if (this.#isPassRunning || this.#options.clock.nowMs() < this.#nextPassMs) return;
    this.#isPassRunning = true;
    this.#runPass().then(
      () => (this.#isPassRunning = false),
      (error: unknown) => {
        this.#isPassRunning = false;
        this.#options.logger.warn({ err: error }, 'healing failed; will retry');
      },
    );
  }

  async #probe(id: string, http: Address): Promise<void> {
    const node = this.#nodes.get(id)!;
    const silenceMs = this.#options.clock.nowMs() - node.lastResponseMs;
    if (node.isProbing)
      return silenceMs < this.#failureTimeoutMs / 2 ? undefined : this.#handleSilence(node);
    // Pause between probes of a responsive node, but briefly enough that several probes fit within
    // the failure timeout.
    if (node.run !== undefined && silenceMs < Math.min(1.5 * tickMs, this.#failureTimeoutMs / 6))
      return;
    node.isProbing = true;
    const page = await this.#options.fetchPage(http, '/health').catch(() => undefined);
    node.isProbing = false;
    if (page === undefined) return this.#handleSilence(node);
    const { run } = page as { run?: unknown };
    if (node.run !== undefined) this.#recordReturn(id, run !== node.run);
    node.lastResponseMs = this.#options.clock.nowMs();
    node.isFailureHandled = false;
    if (run !== node.run) this.#nextPassMs = 0;
    // A power failure leaves the old connection half open, and it would lose the next request.
    if (run !== node.run && node.run !== undefined) this.#client.disconnect(id);
    node.run = run;
  }

  /** Does nothing if the node has been responding all along. */
  #recordReturn(id: string, hasRestarted: boolean): void {
    const node = this.#nodes.get(id)!;
    const nowMs = this.#options.clock.nowMs();
    const silenceMs = nowMs - node.lastResponseMs;
    if (hasRestarted) {
      node.returnedMs = nowMs;
      node.flappingUntilMs = -Infinity;
      this.#probation.onRestart(id);
    } else if (node.isFailureHandled) {
      const upMs = node.lastResponseMs - node.returnedMs;
      const hasRelapsed = node.isFlapping && upMs < probationStallFactor * this.#stallMs;
      if (hasRelapsed && silenceMs >= this.#stallMs) this.#probation.blameNode(id, nowMs);
      node.returnedMs = nowMs;
      node.flappingUntilMs = nowMs + relapseWindowMs;
    }
  }

  /**
   * Schedules a pass for the moment at which the node counts as failed, instead of waiting for the
   * next idle pass.
   */
  #handleSilence(node: NodeMonitor): void {
    const failsAtMs = node.lastResponseMs + this.#failureTimeoutMs;
    if (!node.isFailureHandled) this.#nextPassMs = Math.min(this.#nextPassMs, failsAtMs);
    node.isFailureHandled = failsAtMs <= this.#options.clock.nowMs();
  }

  /**
   * Resolves to undefined as soon as the node counts as failed. A machine without power does not
   * refuse connections, and must not delay the pass.
   */
  #fetchStatus(node: NodeMonitor, http: Address): Promise<NodeStatus | undefined> {
    const { clock, fetchPage } = this.#options;
    const leftMs = node.lastResponseMs + this.#failureTimeoutMs - clock.nowMs();
    if (leftMs <= 0) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const timeout = clock.after(leftMs, () => resolve(undefined));
      const onResponse = (status?: NodeStatus): void => {
        timeout.cancel();
        resolve(status);
      };
      fetchNodeStatus(http, fetchPage).then(onResponse, () => onResponse());
    });
  }

  /** Polls every node, and records what the poll says about earlier faults and remedies. */
  async #poll(): Promise<ReadonlyMap<string, PolledNode>> {
    const { region, clock } = this.#options;
    const longTimeoutMs = Math.max(this.#stallMs, this.#failureTimeoutMs);
    const nodeStates = new Map<string, PolledNode>();
    await Promise.all(
      region.nodes.map(async ({ id, http }) => {
        const node = this.#nodes.get(id)!;
        const status = await this.#fetchStatus(node, http);
        const patienceMs = node.isFlapping ? longTimeoutMs : undefined;
        nodeStates.set(id, { status, downMs: clock.nowMs() - node.lastResponseMs, patienceMs });
      }),
    );
    const nowMs = clock.nowMs();
    const statusOf = (id: string): NodeStatus | undefined => nodeStates.get(id)?.status;
    const hasJustReturned = (id: string): boolean =>
      nowMs - (this.#nodes.get(id)?.returnedMs ?? -Infinity) < this.#stallMs;
    this.#probation.observe(region, statusOf, hasJustReturned, nowMs);
    this.#attempts.observe(region.nodes, statusOf, nowMs);
    return nodeStates;
  }

  async #runPass(): Promise<void> {
    const { region, clock, logger } = this.#options;
    const nodeStates = await this.#poll();
    if (this.#isClosed) return;
    const statuses = region.nodes.map(({ id }) => nodeStates.get(id)?.status);
    const observed = region.nodes.map((entry, i) => {
      return { entry, status: statuses[i], run: this.#nodes.get(entry.id)!.run };
    });
    this.#leaderBalancer.observe(observed, clock.nowMs());
    // A node that is leaving may have been shut down permanently.
    const hasLeft = region.nodes.map(
      ({ leaving }, i) => leaving === true && statuses[i] === undefined,
    );
    const placedGroups = this.#options.placedGroups?.() ?? this.#tableGroups;
    const isUnchanged = statuses.every(
      (status, i) => (status ?? hasLeft[i]) && status === this.#healthyStatuses[i],
    );
    if (isUnchanged && placedGroups === this.#tableGroups) {
      this.#attempts.retainOnly(new Set());
      this.#nextPassMs = clock.nowMs() + idleIntervalMs;
      return this.#balanceLeaders();
    }
    // A node's `terms` are the settings on which all processes of the region must agree.
    const mismatches = statuses.flatMap((status) => {
      if (status === undefined) return [];
      const { node, version, terms } = status;
      return whyTooOld(node, version) ?? (terms && findControlPlaneMismatch(region, terms)) ?? [];
    });
    if (mismatches.length > 0) {
      // Healing could replace replicas that the region depends on, or ask what a node cannot do.
      if (mismatches[0] !== this.#loggedMismatch)
        logger.error({ why: mismatches[0] }, 'healing is suspended');
      [this.#loggedMismatch] = mismatches;
      this.#nextPassMs = clock.nowMs() + idleIntervalMs;
      return;
    }
    this.#tableGroups = placedGroups;
    const groups = [...region.groups, ...placedGroups];
    const planner = new HealingPlanner({ ...region, groups }, nodeStates, this.#failureTimeoutMs, {
      probation: this.#probation,
      attempts: this.#attempts,
    });
    const planned = planner.plan(this.#options.writeRates?.());
    this.#attempts.retainOnly(planner.unhealthyGroups);
    const copyRequests = planned.filter(startsCopy).slice(0, copiesPerPassMax);
    const requests = [...planned.filter((request) => !startsCopy(request)), ...copyRequests];
    const isDegraded =
      !planner.isHealthy ||
      this.#probation.isAnyActive ||
      statuses.some((status, i) => status === undefined && hasLeft[i] !== true);
    // The end of a probation changes no status, but may allow a move.
    const isSettled = planner.isHealthy && requests.length === 0 && !this.#probation.isAnyActive;
    this.#healthyStatuses = isSettled ? statuses : [];
    const delayMs =
      requests.length > 0 ? 0 : isDegraded ? this.#delayWhileDegraded(nodeStates) : idleIntervalMs;
    this.#nextPassMs = clock.nowMs() + delayMs;
    const requestsByText = new Map(requests.map((request) => [JSON.stringify(request), request]));
    for (const [text, request] of requestsByText)
      if (!this.#lastRequests.has(text)) logger.info(request, 'healing');
    this.#lastRequests = requestsByText;
    await Promise.all(this.#dueRequests(requestsByText).map((request) => this.#send(request)));
    if (planner.isHealthy && requests.length === 0) await this.#balanceLeaders();
  }

  /** Moves at most one leader. The next move waits until every group is seen with a leader again. */
  async #balanceLeaders(): Promise<void> {
    const { clock, logger } = this.#options;
    const move = this.#leaderBalancer.next(clock.nowMs());
    if (move === undefined) return;
    const { group, op, nodes } = move;
    for (const node of nodes) {
      const answer = await this.#client.ask(node, group, op, requestTimeoutMs);
      if (typeof answer === 'string' || answer.status !== 'ok') return;
    }
    logger.info({ group, from: op.from, to: op.to }, 'moved a leader for balance');
    this.#leaderBalancer.recordMove(move, clock.nowMs());
    this.#nextPassMs = Math.min(this.#nextPassMs, clock.nowMs() + leaderMoveMs);
  }

  /**
   * Returns the requests to send now. A pending replica may be about to become a member, through
   * another healer or an earlier request, and retiring it then would leave its group one copy
   * short. It is therefore retired only after it has been unwanted for a while.
   */
  #dueRequests(requests: ReadonlyMap<string, ChangeRequest>): readonly ChangeRequest[] {
    const nowMs = this.#options.clock.nowMs();
    const previousSinceMs = this.#plannedSinceMs;
    this.#plannedSinceMs = new Map();
    let handOverCount = 0;
    return [...requests].flatMap(([text, request]) => {
      const retiresPendingReplica = request.op.kind === 'retire' && request.op.epoch === 0;
      const delayMs = retiresPendingReplica ? retireDelayMs : request.delayMs;
      if (delayMs === undefined) return request;
      const sinceMs = previousSinceMs.get(text) ?? nowMs;
      this.#plannedSinceMs.set(text, sinceMs);
      if (nowMs - sinceMs < delayMs) return [];
      if (request.op.kind !== 'handOver') return request;
      handOverCount += 1;
      if (handOverCount > handOversPerPassMax) return [];
      // A hand-over that is declined waits again before it is repeated.
      this.#plannedSinceMs.delete(text);
      return request;
    });
  }

  /**
   * The delay until the next pass, which ends early if an unresponsive node is about to count as
   * failed.
   */
  #delayWhileDegraded(nodeStates: ReadonlyMap<string, PolledNode>): number {
    const unresponsive = [...nodeStates.values()].filter(({ status }) => status === undefined);
    const remainingMs = unresponsive
      .map(({ downMs }) => this.#failureTimeoutMs - downMs)
      .filter((ms) => ms > 0);
    return Math.min(degradedIntervalMs, ...remainingMs);
  }

  /** The next pass repeats an unanswered request if it is still needed. */
  async #send(request: ChangeRequest): Promise<void> {
    const { node, group, op, followers = [] } = request;
    if (startsCopy(request)) this.#attempts.recordCopyRequest(group, node);
    await Promise.all(followers.map((each) => this.#client.ask(each, group, op, requestTimeoutMs)));
    const answer = await this.#client.ask(node, group, op, requestTimeoutMs);
    if (op.kind === 'handOver')
      this.#attempts.recordHandOver(group, typeof answer !== 'string' && answer.status === 'ok');
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#client.close();
  }
}
