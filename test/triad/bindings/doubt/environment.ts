/**
 * Simulates what specs/repair/Doubt.tla has besides the rules of src/protocol/doubt.ts: power
 * failures, and Paxos elections in which each ballot has a single value instead of a log.
 *
 * A power failure during an fsync can leave a hole in a member's log: a missing record followed by
 * intact ones. The member is then "in doubt", because it may have forgotten promises and accepted
 * values.
 */
import { init } from '../../../../src/protocol/doubt.ts';
import type { State } from '../../../../src/protocol/doubt.ts';

export interface Member {
  /** The state that the code under test maintains. The other fields are simulated. */
  readonly doubtState: State;
  /** The highest ballot that the member has promised, or 0. */
  readonly promised: number;
  /** The ballot whose value the member holds, or 0. */
  readonly accepted: number;
}

/** A Paxos promise (phase 1b). The fields have the spec's names. */
export interface PromiseMessage {
  readonly ballot: number;
  readonly from: string;
  /** The ballot whose value the sender held, or 0. */
  readonly accepted: number;
  /** True if the sender was not in doubt. */
  readonly sure: boolean;
}

/** The spec's constants, which say who may campaign and which faults may occur. */
export interface Config {
  readonly oddBallotOwner: string;
  readonly evenBallotOwner: string;
  /** The members that may lose power during an fsync. */
  readonly mayLosePower: readonly string[];
  /** The members whose disks may also lose synced data in such a power failure. */
  readonly mayLoseSyncedData: readonly string[];
  /** The members that an operator may declare permanently lost. */
  readonly mayBeDeclaredLost: readonly string[];
  readonly powerFailuresMax: number;
}

/** The state of the whole simulated group. In lists by ballot, ballot `b` is at index `b - 1`. */
export interface World {
  readonly config: Config;
  readonly members: Readonly<Record<string, Member>>;
  /** The ballots whose owners are still collecting promises. */
  readonly openBallots: readonly number[];
  /** The promises that have been sent. */
  readonly promises: readonly PromiseMessage[];
  /** A value is the number of the ballot that first proposed it. Zero means no value yet. */
  readonly valueByBallot: readonly number[];
  /** The members that have accepted each ballot's value. */
  readonly acceptorsByBallot: readonly (readonly string[])[];
  /** The members that an operator has declared permanently lost. */
  readonly lostMembers: readonly string[];
  readonly powerFailures: number;
}

/** Returns the only member that may campaign for a ballot. */
export const ownerOf = ({ config }: World, ballot: number): string =>
  ballot % 2 === 1 ? config.oddBallotOwner : config.evenBallotOwner;

export const withMember = (world: World, id: string, member: Member): World => ({
  ...world,
  members: { ...world.members, [id]: member },
});

/**
 * Makes member `id` promise `ballot`. Returns undefined if the member is lost, or has already
 * promised this ballot or a higher one. `doubtState` is the state that src/protocol/doubt.ts
 * returned when it allowed the promise.
 */
export function sendPromise(
  world: World,
  id: string,
  ballot: number,
  doubtState: State,
): World | undefined {
  const { promised, accepted } = world.members[id]!;
  if (promised >= ballot || world.lostMembers.includes(id)) return undefined;
  const otherPromises = world.promises.filter(
    (existing) => existing.ballot !== ballot || existing.from !== id,
  );
  const promises = [...otherPromises, { ballot, from: id, accepted, sure: !doubtState.doubt }];
  return { ...withMember(world, id, { doubtState, promised: ballot, accepted }), promises };
}

/**
 * Returns the value that the leader of `ballot` must propose: that of the highest ballot accepted
 * in these promises, or a new value if none was accepted.
 */
export function chooseValue(
  { valueByBallot }: World,
  promises: readonly PromiseMessage[],
  ballot: number,
): number {
  const highestAccepted = Math.max(...promises.map(({ accepted }) => accepted));
  return highestAccepted === 0 ? ballot : valueByBallot[highestAccepted - 1]!;
}

/**
 * The spec's `Tear`, a torn write: member `id` loses power during an fsync, and restarts in doubt.
 * Returns one result for each state that its disk may be left in.
 */
export function tear(world: World, id: string): readonly World[] | undefined {
  const { config, powerFailures, members, acceptorsByBallot, lostMembers } = world;
  const { promised, accepted } = members[id]!;
  if (powerFailures >= config.powerFailuresMax) return undefined;
  if (!config.mayLosePower.includes(id) || lostMembers.includes(id)) return undefined;
  const diskStates = [{ promised, accepted }];
  if (config.mayLoseSyncedData.includes(id)) {
    const acceptedBallots = [
      0,
      ...acceptorsByBallot.flatMap((acceptors, i) => (acceptors.includes(id) ? i + 1 : [])),
    ];
    for (const olderAccepted of acceptedBallots) {
      for (let olderPromise = olderAccepted; olderPromise <= promised; olderPromise += 1)
        diskStates.push({ promised: olderPromise, accepted: olderAccepted });
    }
  }
  const openBallots = world.openBallots.filter((ballot) => ownerOf(world, ballot) !== id);
  return diskStates.map((diskState) => ({
    ...withMember(world, id, { doubtState: init(/* in doubt */ true), ...diskState }),
    openBallots,
    powerFailures: powerFailures + 1,
  }));
}
