/**
 * What one group of a simulated region is sure to keep, as an observer of all its disks sees it:
 * `DurableInv` and `AcknowledgedInv` of specs/replication, `NeededInv` and `TwoZonesInv` of
 * specs/membership, and what the specs' `Restart` does.
 * What must hold: what was chosen is on the disks of a quorum, in two zones; no write is chosen
 * twice; a replica that comes back has all that was durable when its process ended, and knows as much to
 * be chosen as its fellow members have dropped.
 */
import type { State } from '../../src/protocol/membership/state.ts';
import { spread } from '../../src/protocol/membership/zones.ts';
import type { ZoneOf } from '../../src/protocol/membership/zones.ts';
import { sameBallot } from '../../src/protocol/replication/ballot.ts';
import { sameCommand } from '../../src/protocol/replication/commandLog.ts';
import type { Command } from '../../src/protocol/replication/commandLog.ts';
import { durable, image, isQuorum } from '../../src/protocol/replication/operators.ts';
import type { Image } from '../../src/protocol/replication/state.ts';

function isOne(a: Image, b: Image): boolean {
  if (!sameBallot(a.promised, b.promised) || !sameBallot(a.logBallot, b.logBallot)) return false;
  if (a.log.length !== b.log.length) return false;
  for (let slot = a.log.length; slot > Math.max(a.log.base, b.log.base); slot -= 1) {
    if (!sameCommand(a.log.at(slot), b.log.at(slot))) return false;
  }
  return true;
}

/** Each write that had begun may have come to the disk, or not; undefined: none of that leaves what is there. */
function leftBy(before: State, after: State): Image | undefined {
  const last = before.unsynced.toReversed().map(({ was }) => was);
  // A child that waited for its parent may take a step in the turn in which it begins.
  return [image(before), ...last].find((each) => isOne(each, durable(after)));
}

/** Told what the spec's `Crash` has left of a replica, and what it came back as; gives what is wrong with that. */
export type Restarted = (crashed: State, after: State) => string | undefined;

/** `kept` is the spec's: nobody sees how far it has come, but it is no less than `needed`. */
function crashed(before: State, after: State, needed: number): State {
  const left = leftBy(before, after);
  const { promised, logBallot, log } = left === undefined ? durable(before) : after;
  const { epoch } = promised;
  const { group: members, opened } = epoch === before.epoch ? before : after;
  // An operator may have changed the lease while the process was down.
  const group = { ...members, leaseMs: after.group.leaseMs, driftMs: after.group.driftMs };
  const commit = Math.max(after.commit, needed, opened);
  return { ...after, promised, logBallot, log, epoch, group, opened, commit, grants: [] };
}

/** It has taken no step since it began. */
const isUntouched = ({ unsynced, phase, grants }: State): boolean =>
  unsynced.length === 0 &&
  phase === 'follower' &&
  grants.every(({ ballot }) => ballot.replica === '');

export class Durability {
  /** By their names, as they were seen last: those that do not run, too. */
  readonly #replicas = new Map<string, State>();
  /** What disks held once that have lost it since. */
  readonly #lost: State[] = [];
  readonly #calls = new Set<string>();
  /** For the next slot. */
  #members: readonly string[];
  readonly #zoneOf: ZoneOf;
  #wasSpread = false;

  constructor(first: readonly string[], zoneOf: ZoneOf) {
    this.#zoneOf = zoneOf;
    this.#members = first;
  }

  changed(state: State): void {
    this.#replicas.set(state.group.id, state);
  }

  /** A process has begun, and a replica in it. `harmed`: its disk may have lost anything. */
  began(state: State, harmed: boolean, restarted: Restarted): string | undefined {
    const { id } = state.group;
    const before = this.#replicas.get(id);
    this.#replicas.set(id, state);
    if (before === undefined) return undefined;
    if (harmed) {
      this.#lost.push(before);
      return undefined;
    }
    // What one that waits has copied is no part of its state.
    const waits = before.epoch === 0 || state.epoch === 0;
    const needed = this.#droppedBy(id);
    const isJudged = !waits && isUntouched(state);
    const refused = isJudged ? restarted(crashed(before, state, needed), state) : undefined;
    if (refused !== undefined) return refused;
    // To whom it granted a lease, and when, it has forgotten.
    const isBound = state.grants.some(({ ballot }) => ballot.replica === '');
    if (!isBound) return `${id} comes back as if it had granted no lease`;
    if (waits) return undefined;
    if (!leftBy(before, state)) return `${id} does not come back with what was durable`;
    if (state.commit < Math.max(needed, state.opened)) {
      return `${id} comes back with ${state.commit} chosen slots, and others have dropped ${needed}`;
    }
    return undefined;
  }

  #droppedBy(others: string): number {
    const fellows = [...this.#replicas.values()].filter(({ group, epoch }) => {
      return epoch > 0 && group.id !== others && group.members.includes(others);
    });
    return Math.max(0, ...fellows.map(({ log }) => log.base));
  }

  /** Somebody knows one more slot to be chosen. */
  chosen(slot: number, command: Command): string | undefined {
    const members = this.#members;
    if (command.kind === 'reconfigure') this.#members = command.members;
    if (command.kind === 'write') {
      if (this.#calls.has(command.call)) return `a write is chosen twice, in slot ${slot} again`;
      this.#calls.add(command.call);
    }
    const holding = new Set<string>();
    for (const state of [...this.#replicas.values(), ...this.#lost]) {
      const { log } = durable(state);
      const holds = slot <= log.base || (slot <= log.length && sameCommand(log.at(slot), command));
      if (holds && members.includes(state.group.id)) holding.add(state.group.id);
    }
    this.#wasSpread ||= spread(members, this.#zoneOf);
    const isInOneZone = this.#wasSpread && new Set([...holding].map(this.#zoneOf)).size < 2;
    if (isQuorum(holding.size, members.length) && !isInOneZone) return undefined;
    return `slot ${slot} is chosen, and durable with ${[...holding].join(', ') || 'nobody'} alone`;
  }
}
