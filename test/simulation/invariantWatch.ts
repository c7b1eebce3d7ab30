/**
 * Checks the running groups of a simulated region against the invariants of
 * specs/paxos/GroupProperties.tla. Cheap invariants are checked after every event that changed a
 * replica, and all of them periodically. Invariants about the disks of powered-off machines are
 * omitted. Every change also goes to the lemmas of the proofs (lemmas/), which do see those disks.
 */
import { invariants } from '../../src/protocol/paxos/membership/invariants.ts';
import type { ObservedGroup } from '../../src/protocol/paxos/membership/invariants.ts';
import type { State } from '../../src/protocol/paxos/membership/state.ts';
import type { ZoneOf } from '../../src/protocol/paxos/membership/zones.ts';
import { compareBallots, noBallot } from '../../src/protocol/paxos/replication/ballot.ts';
import type { Ballot } from '../../src/protocol/paxos/replication/ballot.ts';
import type { Command, Write } from '../../src/protocol/paxos/replication/commandLog.ts';
import { zoneOfNode } from '../../src/services/region/nodeZones.ts';
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import { rangeKey } from '../../src/storage/placement.ts';
import { readRange } from '../../src/storage/rangeText.ts';
import { recentWritesMax, checkDeduplication } from './deduplication.ts';
import { DurabilityChecker } from './durability.ts';
import type { RestartCheck } from './durability.ts';
import { LemmaWatch } from './lemmas/lemmaWatch.ts';
import { onReplicaStarted } from './replicaStarts.ts';
import type { Host } from './replicaStarts.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/** Invariants of a single replica, which need checking only when that replica changes. */
const replicaInvariants = ['LogReplicaInv', 'SealedInv', 'RetiredInv'];
const cheapGroupInvariants = ['OneServingLeaderInv', 'FreshLeaderInv'];
const allGroupInvariants = [
  ...cheapGroupInvariants,
  'AgreementInv',
  'OneLogInv',
  'LastEntryInv',
  'CaughtUpInv',
  'OneByOneInv',
];
const fullCheckIntervalUs = 1_000_000;
const noObservations: Observation[] = [];

interface Observation {
  replica: Replica;
  state: State;
  alive: boolean;
  nowMs: number;
  /** The durable commit index cannot be observed here, so this is the commit index, its bound. */
  kept: number;
}

interface Group {
  readonly number: number;
  /** The initial members. */
  readonly first: readonly string[];
  /** The chosen commands in slot order, like the spec's variable `lin`. */
  readonly lin: Command[];
  /** The idempotency tokens of the writes that the group's leaders accepted most recently. */
  readonly proposedTokens: string[];
  readonly durability: DurabilityChecker;
  /** The state of each machine's replica at the last check. */
  readonly lastObserved: Map<Machine, Observation>;
  /** The length of the longest log that any replica has had. */
  longestLog: number;
  /** The ballot of the newest leader. */
  ballot: Ballot;
}

/**
 * A machine's process and its event count at the last check. Its replicas cannot change unless one
 * of the two does.
 */
interface MachineProgress {
  readonly machine: Machine;
  proc: SimulatedProcess | undefined;
  callbackCount: number;
}

const inheritedPlaceholder: Command = { kind: 'noop' };

/** The slots up to `base` were chosen before a split, and are in the log of another group. */
function createGroup(number: number, first: readonly string[], zoneOf: ZoneOf, base = 0): Group {
  const lin = Array.from({ length: base }, () => inheritedPlaceholder);
  const durability = new DurabilityChecker(first, zoneOf);
  return {
    number,
    first,
    lin,
    proposedTokens: [],
    durability,
    lastObserved: new Map(),
    longestLog: 0,
    ballot: noBallot,
  };
}

/**
 * Checks `NeededInv`. Only a replica whose log is damaged may lack slots that the others have
 * truncated, and readiness.ts checks that its node reports this.
 */
function checkNeededSlots({ lastObserved }: Group, observed: ObservedGroup): string | undefined {
  const { replicas: all } = observed;
  const truncated = Math.max(...all.map(({ state }) => state.log.truncated));
  if (all.every(({ kept }) => kept >= truncated)) return undefined;
  const replicas = [...lastObserved].flatMap(([{ isLogDamaged }, each]) =>
    isLogDamaged ? [] : each,
  );
  if (invariants['NeededInv']!({ ...observed, replicas })) return undefined;
  const positions = replicas.map(({ state: { group, log, commit } }) => {
    return `${group.id} has truncated ${log.truncated} and committed ${commit}`;
  });
  return `NeededInv does not hold, so a member can never catch up: ${positions.join(', ')}`;
}

/** The slot in which a log member became a storage member, or 0. It kept no tokens until then. */
function promotionSlot(lin: readonly Command[], member: string): number {
  const changes = lin.filter((command) => command.kind === 'reconfigure');
  const entry = changes.find(({ members }) => members.includes(member));
  const promotion = changes.find(({ storage }) => storage.includes(member));
  return promotion === undefined || promotion === entry ? 0 : lin.indexOf(promotion) + 1;
}

function checkGroupTokens(
  { number, lastObserved, lin, proposedTokens, longestLog }: Group,
  tokensMax: number,
  inherited: readonly Command[] = [],
): string | undefined {
  const chosenAt = (slot: number): Command | undefined => inherited[slot - 1] ?? lin[slot - 1];
  // The parent's writes after a split may have evicted any of the tokens that its child inherits.
  const evictableThrough = Math.max(longestLog - tokensMax, inherited.length);
  proposedTokens.splice(0, proposedTokens.length - recentWritesMax);
  const replicas = [...lastObserved.keys()].flatMap(({ node }) => node?.replicas.get(number) ?? []);
  return replicas.flatMap((replica) => {
    const missingThrough = Math.max(
      evictableThrough,
      promotionSlot(lin, replica.stateWithoutLeases.group.id),
    );
    return checkDeduplication(replica, chosenAt, proposedTokens, missingThrough) ?? [];
  })[0];
}

interface WatchCallbacks {
  /** Called for every write that a leader accepts. */
  readonly onAccepted: (write: Write) => void;
  readonly chosen?: (write: Write) => void;
  readonly restarted: RestartCheck;
}

export class InvariantWatch {
  readonly #region: SimulatedRegion;
  readonly #callbacks: WatchCallbacks;
  readonly #zoneOf: ZoneOf;
  readonly #groups: Group[];
  /** How many replicas each machine had when it was last searched for new groups. */
  readonly #replicaCounts = new Map<Machine, number>();
  readonly #progress: readonly MachineProgress[];
  /** For each child of a split, the log of its ancestors up to that split. */
  readonly #inherited = new Map<number, readonly Command[]>();
  /** The time on its machine's clock from which each replica must assume a forgotten grant. */
  readonly #startTimesMs = new WeakMap<Replica, number>();
  /** The longest grant, with the drift, that each machine was ever configured with. */
  readonly #longestGrantsMs = new Map<Machine, number>();
  #nextFullCheckUs = 0;
  /** The first durability violation found. */
  #durabilityFailure: string | undefined;
  /** The numbers of leader changes and of membership changes. */
  readonly counts = { leaders: 0, changes: 0 };
  readonly lemmas: LemmaWatch;

  constructor(region: SimulatedRegion, callbacks: WatchCallbacks) {
    this.#region = region;
    this.#callbacks = callbacks;
    this.lemmas = new LemmaWatch(region);
    onReplicaStarted(region, (replica, host) => this.#recordStart(replica, host));
    const zoneOf = zoneOfNode(region.config.nodes);
    this.#zoneOf = (member) => zoneOf(nodeOf(undefined, member));
    this.#progress = [...region.machines.values()].map((machine): MachineProgress => {
      return { machine, proc: undefined, callbackCount: 0 };
    });
    this.#groups = region.config.groups.map(({ number, members }) =>
      createGroup(
        number,
        members.map(({ replica }) => replica),
        this.#zoneOf,
      ),
    );
  }

  /**
   * The specs have one lease duration. After an operator has shortened it, a node may wait longer by
   * up to the difference, as if it had started that much later.
   */
  #recordStart(replica: Replica, { machine, proc, leaseMs, driftMs }: Host): void {
    const { config } = this.#region;
    const [nowMs, grantMs] = [proc.clock.nowMs(), leaseMs + driftMs];
    const longestMs = Math.max(
      grantMs,
      this.#longestGrantsMs.get(machine) ?? config.leaseMs + config.driftMs,
    );
    this.#longestGrantsMs.set(machine, longestMs);
    const assumedMs = (replica.state.grants[0]?.untilMs ?? 0) - nowMs;
    this.#startTimesMs.set(replica, nowMs + Math.max(0, Math.min(assumedMs, longestMs) - grantMs));
  }

  /**
   * Starts tracking the groups that tables have gained. The child of a split continues its parent's
   * slot numbers.
   */
  #discoverGroups(): void {
    for (const { machine } of this.#progress) {
      const replicas = machine.isRunning ? machine.node?.replicas : undefined;
      if (replicas === undefined || this.#replicaCounts.get(machine) === replicas.size) continue;
      this.#replicaCounts.set(machine, replicas.size);
      for (const [number, { stateWithoutLeases }] of replicas) {
        const { epoch, log, group } = stateWithoutLeases;
        const isNew = epoch === 1 && this.#groups.every((each) => each.number !== number);
        if (isNew)
          this.#groups.push(createGroup(number, group.members, this.#zoneOf, log.truncated));
      }
    }
  }

  /** The initial members and the chosen commands of each group. */
  get histories(): readonly Pick<Group, 'number' | 'first' | 'lin'>[] {
    return this.#groups;
  }

  /** Call after each event. Returns the first violated invariant. */
  check(): string | undefined {
    const { nowUs } = this.#region.events;
    const isFullCheck = nowUs >= this.#nextFullCheckUs;
    if (isFullCheck) this.#nextFullCheckUs = nowUs + fullCheckIntervalUs;
    if (!this.#hasAnyNodeRun() && !isFullCheck) return undefined;
    this.#discoverGroups();
    for (const group of this.#groups) {
      const runningBefore = group.lastObserved.size;
      const changed = this.#collectChanges(group, isFullCheck);
      const hasStopped = group.lastObserved.size < runningBefore;
      if (changed.length === 0 && !isFullCheck && !hasStopped) continue;
      const observedGroup = this.#observe(group);
      const changedOnly = { ...observedGroup, replicas: changed };
      if (this.#durabilityFailure !== undefined)
        return `group ${group.number}: ${this.#durabilityFailure}`;
      // Tokens are also checked when a replica has just started, because it may soon evict those
      // that it was given.
      const shouldCheckTokens = isFullCheck || group.lastObserved.size > runningBefore;
      const latentViolation =
        this.lemmas.monitorOf(group.number).check(nowUs / 1_000) ??
        checkNeededSlots(group, observedGroup) ??
        (shouldCheckTokens
          ? checkGroupTokens(
              group,
              this.#region.times.limits.tokens,
              this.#inherited.get(group.number),
            )
          : undefined);
      if (latentViolation !== undefined) return `group ${group.number}: ${latentViolation}`;
      const violated =
        replicaInvariants.find((name) => !invariants[name]!(changedOnly)) ??
        (isFullCheck ? allGroupInvariants : cheapGroupInvariants).find(
          (name) => !invariants[name]!(observedGroup),
        );
      if (violated !== undefined) return `${violated} of group ${group.number} does not hold`;
    }
    return undefined;
  }

  /** Whether any node has run an event since the last check. */
  #hasAnyNodeRun(): boolean {
    let hasRun = false;
    for (const progress of this.#progress) {
      const { proc } = progress.machine;
      const callbackCount = proc?.callbackCount ?? 0;
      if (proc === progress.proc && callbackCount === progress.callbackCount) continue;
      progress.proc = proc;
      progress.callbackCount = callbackCount;
      hasRun = true;
    }
    return hasRun;
  }

  #countLeader(group: Group, { phase, ballot }: State): void {
    if (phase !== 'leader' || compareBallots(ballot, group.ballot) <= 0) return;
    this.counts.leaders += 1;
    if (group.ballot !== noBallot) this.counts.changes += ballot.epoch - group.ballot.epoch;
    group.ballot = ballot;
  }

  /**
   * Returns the replicas that have changed, and records newly chosen slots. Reading a replica's
   * full state forces its deferred lease updates, so this is avoided unless the rest of the state
   * has changed or the check is a full one.
   */
  #collectChanges(group: Group, isFullCheck: boolean): readonly Observation[] {
    const { number, lastObserved, durability } = group;
    let changed: Observation[] = noObservations;
    for (const { machine } of this.#progress) {
      const replica = machine.isRunning ? machine.replica(number) : undefined;
      const before = lastObserved.get(machine);
      if (!isFullCheck && replica?.stateWithoutLeases === before?.state) continue;
      const state = replica?.state;
      if (state === before?.state) continue;
      if (replica === undefined || state === undefined) {
        lastObserved.delete(machine);
        // The replica may have acknowledged data that became durable in the event in which its
        // process ended.
        const ended = machine.replica(number);
        if (ended !== undefined) durability.recordEnd(ended.state, ended.floor.durableCommit);
        // A node that shuts down hands over and drops its replicas in one event.
        this.lemmas.observe(number, machine, before!.replica.state);
        this.lemmas.monitorOf(number).stopped(before!.state.group.id);
        continue;
      }
      this.lemmas.observe(number, machine, state);
      if (before !== undefined) this.#reportProposals(group, before.state, state);
      const observation = before ?? { replica, state, alive: true, nowMs: 0, kept: 0 };
      observation.replica = replica;
      observation.state = state;
      observation.kept = state.commit;
      if (before === undefined) {
        lastObserved.set(machine, observation);
        this.#durabilityFailure ??= durability.checkStart(
          state,
          machine.isLogDamaged,
          this.#startTimesMs.get(replica)!,
          this.#callbacks.restarted,
        );
      } else durability.recordState(state);
      if (changed === noObservations) changed = [];
      changed.push(observation);
      this.#countLeader(group, state);
      group.longestLog = Math.max(group.longestLog, state.log.length);
    }
    if (isFullCheck)
      for (const [machine, { state }] of lastObserved) this.lemmas.observe(number, machine, state);
    for (const { state } of changed) this.#recordChosen(group, state);
    return changed;
  }

  #reportProposals({ proposedTokens }: Group, before: State, { phase, log, ballot }: State): void {
    // The entries that a new leader starts with were accepted by earlier leaders.
    if (phase !== 'leader' || before.phase !== phase || before.ballot !== ballot) return;
    for (let slot = before.log.length + 1; slot <= log.length; slot += 1) {
      const command = log.at(slot);
      if (command.kind !== 'write') continue;
      proposedTokens.push(command.call);
      this.#callbacks.onAccepted(command);
    }
  }

  #recordSplit({ number, lin }: Group, { key, value }: Write): void {
    const child = key === rangeKey && value !== null ? readRange(value).child : null;
    if (child === null || this.#inherited.has(child.group)) return;
    const ancestorLog = this.#inherited.get(number) ?? [];
    this.#inherited.set(child.group, [...ancestorLog, ...lin.slice(ancestorLog.length)]);
  }

  #recordChosen(group: Group, { commit, log }: State): void {
    const { lin, durability } = group;
    for (let slot = lin.length + 1; slot <= commit && slot > log.base; slot += 1) {
      const command = log.at(slot);
      lin.push(command);
      if (command.kind === 'write') {
        this.#callbacks.chosen?.(command);
        this.#recordSplit(group, command);
      }
      this.#durabilityFailure ??= durability.chosen(slot, command);
    }
  }

  #observe({ lin, first, lastObserved }: Group): ObservedGroup {
    for (const [machine, observation] of lastObserved) {
      observation.alive = machine.isTrusted;
      observation.nowMs = machine.proc!.clock.nowMs();
    }
    return { replicas: [...lastObserved.values()], lin, first, zoneOf: this.#zoneOf };
  }
}
