/**
 * Checks the running groups of a simulated region against the invariants of
 * specs/membership/Membership.tla. Cheap invariants are checked after every event that changed a
 * replica, and all of them periodically. Invariants about the disks of powered-off machines are
 * omitted.
 */
import { invariants } from '../../src/protocol/membership/invariants.ts';
import type { Observed } from '../../src/protocol/membership/invariants.ts';
import type { State } from '../../src/protocol/membership/state.ts';
import type { ZoneOf } from '../../src/protocol/membership/zones.ts';
import { compareBallots, noBallot, sameBallot } from '../../src/protocol/replication/ballot.ts';
import type { Ballot } from '../../src/protocol/replication/ballot.ts';
import type { Command, Write } from '../../src/protocol/replication/commandLog.ts';
import { zoneOfNode } from '../../src/services/region/nodeZones.ts';
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import { rangeKey } from '../../src/storage/placement.ts';
import { readRange } from '../../src/storage/rangeText.ts';
import { recentWritesMax, wrongToken } from './deduplication.ts';
import { Durability } from './durability.ts';
import type { Restarted } from './durability.ts';
import type { ProcessLife } from './processLife.ts';
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/** Invariants of a single replica, which need checking only when that replica changes. */
const ofOne = ['LogReplicaInv', 'SealedInv', 'RetiredInv'];
const ofAll = ['OneServingLeaderInv', 'FreshLeaderInv'];
const everything = [
  ...ofAll,
  ...['AgreementInv', 'OneLogInv', 'LastEntryInv', 'CaughtUpInv', 'OneByOneInv'],
];
const thoroughUs = 1_000_000;
const none: Observation[] = [];

interface Observation {
  state: State;
  alive: boolean;
  nowMs: number;
  readonly kept: 0;
}

interface Group {
  readonly number: number;
  readonly first: readonly string[];
  /** The chosen commands in slot order, like the spec's variable `lin`. */
  readonly lin: Command[];
  /** The idempotency tokens of the writes that the group's leaders accepted most recently. */
  readonly proposed: string[];
  readonly durability: Durability;
  /** The state of each machine's replica at the last check. */
  readonly last: Map<Machine, Observation>;
  /** The ballot of the newest leader. */
  ballot: Ballot;
}

/**
 * A machine's process and its event count at the last check. Its replicas cannot change unless one
 * of the two does.
 */
interface Seen {
  readonly machine: Machine;
  life: ProcessLife | undefined;
  turns: number;
}

const earlier: Command = { kind: 'noop' };

/** The slots up to `base` were chosen before a split, and are in the log of another group. */
function begun(number: number, first: readonly string[], zoneOf: ZoneOf, base = 0): Group {
  const lin = Array.from({ length: base }, () => earlier);
  const durability = new Durability(first, zoneOf);
  return { number, first, lin, proposed: [], durability, last: new Map(), ballot: noBallot };
}

/** Both clocks are read in whole milliseconds. */
const roundingMs = 3;

/**
 * Checks the inductive step of LeaseCore.tla: a leader relies on a grant no longer than its grantor
 * honours it. This fails as soon as a lease is miscounted, whereas two leaders would serve only if
 * a partition and an election happened just then.
 */
function unbackedLease(replicas: ReadonlyMap<Machine, Observation>): string | undefined {
  const all = [...replicas].filter(([, { alive }]) => alive);
  for (const [machine, { state, nowMs }] of all) {
    if (state.phase !== 'leader') continue;
    for (const [other, grantor] of all) {
      const { group, epoch, grants } = grantor.state;
      const countedMs = ((state.held[group.id] ?? 0) - nowMs) / machine.clocks.rate;
      // After a restart, a replica assumes that it has granted a lease to every ballot.
      const ends = grants
        .filter(({ ballot }) => ballot.replica === '' || sameBallot(ballot, state.ballot))
        .map(({ untilMs }) => untilMs - grantor.nowMs);
      const keptMs = Math.max(0, ...ends) / other.clocks.rate;
      if (epoch !== state.epoch || countedMs <= keptMs + roundingMs) continue;
      const [counted, kept] = [Math.round(countedMs), Math.round(keptMs)];
      return `${state.group.id} counts on a lease of ${group.id} for ${counted} ms, which ends in ${kept} ms`;
    }
  }
  return undefined;
}

function wrongTokens(
  { number, last, lin, proposed }: Group,
  inherited: readonly Command[] = [],
): string | undefined {
  const chosenAt = (slot: number): Command | undefined => inherited[slot - 1] ?? lin[slot - 1];
  proposed.splice(0, proposed.length - recentWritesMax);
  const replicas = [...last.keys()].flatMap(({ node }) => node?.replicas.get(number) ?? []);
  return replicas.flatMap((replica) => wrongToken(replica, chosenAt, proposed) ?? [])[0];
}

interface Told {
  /** Called for every write that a leader accepts. */
  readonly taken: (write: Write) => void;
  readonly chosen?: (write: Write) => void;
  readonly restarted: Restarted;
}

export class InvariantWatch {
  readonly #region: SimulatedRegion;
  readonly #told: Told;
  readonly #zoneOf: ZoneOf;
  readonly #groups: Group[];
  /** How many replicas each machine had when it was last searched for new groups. */
  readonly #known = new Map<Machine, number>();
  readonly #seen: readonly Seen[];
  /** For each child of a split, the log of its ancestors up to that split. */
  readonly #inherited = new Map<number, readonly Command[]>();
  #nextUs = 0;
  /** The first durability violation found. */
  #lost: string | undefined;
  /** The numbers of leader changes and of membership changes. */
  readonly seen = { leaders: 0, changes: 0 };

  constructor(region: SimulatedRegion, told: Told) {
    this.#region = region;
    this.#told = told;
    const zoneOf = zoneOfNode(region.config.nodes);
    this.#zoneOf = (member) => zoneOf(nodeOf(undefined, member));
    this.#seen = [...region.machines.values()].map((machine): Seen => {
      return { machine, life: undefined, turns: 0 };
    });
    this.#groups = region.config.groups.map(({ number, members }) =>
      begun(
        number,
        members.map(({ replica }) => replica),
        this.#zoneOf,
      ),
    );
  }

  /**
   * Starts tracking the groups that tables have gained. The child of a split continues its parent's
   * slot numbers.
   */
  #meetNew(): void {
    for (const { machine } of this.#seen) {
      const replicas = machine.runs ? machine.node?.replicas : undefined;
      if (replicas === undefined || this.#known.get(machine) === replicas.size) continue;
      this.#known.set(machine, replicas.size);
      for (const [number, { lasting }] of replicas) {
        const { epoch, log, group } = lasting;
        const isNew = epoch === 1 && this.#groups.every((each) => each.number !== number);
        if (isNew) this.#groups.push(begun(number, group.members, this.#zoneOf, log.base));
      }
    }
  }

  /** Call after each event. Returns the first violated invariant. */
  look(): string | undefined {
    const { nowUs } = this.#region.events;
    const isThorough = nowUs >= this.#nextUs;
    if (isThorough) this.#nextUs = nowUs + thoroughUs;
    if (!this.#anyRan() && !isThorough) return undefined;
    this.#meetNew();
    for (const group of this.#groups) {
      const running = group.last.size;
      const changed = this.#changed(group, isThorough);
      if (changed.length === 0 && !isThorough) continue;
      const all = this.#observed(group);
      const some = { ...all, replicas: changed };
      if (this.#lost !== undefined) return `group ${group.number}: ${this.#lost}`;
      // Tokens are also checked when a replica has just started, because it may soon evict those
      // that it was given.
      const isDue = isThorough || group.last.size > running;
      const latent =
        (isThorough ? unbackedLease(group.last) : undefined) ??
        (isDue ? wrongTokens(group, this.#inherited.get(group.number)) : undefined);
      if (latent !== undefined) return `group ${group.number}: ${latent}`;
      const wrong =
        ofOne.find((name) => !invariants[name]!(some)) ??
        (isThorough ? everything : ofAll).find((name) => !invariants[name]!(all));
      if (wrong !== undefined) return `${wrong} of group ${group.number} does not hold`;
    }
    return undefined;
  }

  /** Whether any node has run an event since the last check. */
  #anyRan(): boolean {
    let any = false;
    for (const seen of this.#seen) {
      const { life } = seen.machine;
      const turns = life?.turns ?? 0;
      if (life === seen.life && turns === seen.turns) continue;
      seen.life = life;
      seen.turns = turns;
      any = true;
    }
    return any;
  }

  #meet(group: Group, { phase, ballot }: State): void {
    if (phase !== 'leader' || compareBallots(ballot, group.ballot) <= 0) return;
    this.seen.leaders += 1;
    if (group.ballot !== noBallot) this.seen.changes += ballot.epoch - group.ballot.epoch;
    group.ballot = ballot;
  }

  /**
   * Returns the replicas that have changed, and records newly chosen slots. Reading a replica's
   * full state forces its deferred lease updates, so this is avoided unless the rest of the state
   * has changed or the check is a full one.
   */
  #changed(group: Group, isThorough: boolean): readonly Observation[] {
    const { number, last, durability } = group;
    let changed: Observation[] = none;
    for (const { machine } of this.#seen) {
      const replica = machine.runs ? machine.replica(number) : undefined;
      const before = last.get(machine);
      if (!isThorough && replica?.lasting === before?.state) continue;
      const state = replica?.state;
      if (state === before?.state) continue;
      if (state === undefined) {
        last.delete(machine);
        // The replica may have acknowledged data that became durable in the event in which its
        // process ended.
        const ended = machine.replica(number)?.state;
        if (ended !== undefined) durability.changed(ended);
        continue;
      }
      if (before !== undefined) this.#tell(group, before.state, state);
      const now = before ?? { state, alive: true, nowMs: 0, kept: 0 };
      now.state = state;
      if (before === undefined) {
        last.set(machine, now);
        this.#lost ??= durability.began(state, machine.harmed, this.#told.restarted);
      } else durability.changed(state);
      if (changed === none) changed = [];
      changed.push(now);
      this.#meet(group, state);
    }
    for (const { state } of changed) this.#learn(group, state);
    return changed;
  }

  #tell({ proposed }: Group, before: State, { phase, log, ballot }: State): void {
    // The entries that a new leader starts with were accepted by earlier leaders.
    if (phase !== 'leader' || before.phase !== phase || before.ballot !== ballot) return;
    for (let slot = before.log.length + 1; slot <= log.length; slot += 1) {
      const command = log.at(slot);
      if (command.kind !== 'write') continue;
      proposed.push(command.call);
      this.#told.taken(command);
    }
  }

  #noteSplit({ number, lin }: Group, { key, value }: Write): void {
    const child = key === rangeKey && value !== null ? readRange(value).child : null;
    if (child === null || this.#inherited.has(child.group)) return;
    const own = this.#inherited.get(number) ?? [];
    this.#inherited.set(child.group, [...own, ...lin.slice(own.length)]);
  }

  #learn(group: Group, { commit, log }: State): void {
    const { lin, durability } = group;
    for (let slot = lin.length + 1; slot <= commit && slot > log.base; slot += 1) {
      const command = log.at(slot);
      lin.push(command);
      if (command.kind === 'write') {
        this.#told.chosen?.(command);
        this.#noteSplit(group, command);
      }
      this.#lost ??= durability.chosen(slot, command);
    }
  }

  #observed({ lin, first, last }: Group): Observed {
    for (const [machine, seen] of last) {
      seen.alive = machine.isTrusted;
      seen.nowMs = machine.life!.clock.nowMs();
    }
    return { replicas: [...last.values()], lin, first, zoneOf: this.#zoneOf };
  }
}
