/**
 * Checks that the healing of one group ends, and does no harm on the way. The lasting faults must
 * stay the same meanwhile, and no other fault may have struck recently.
 *
 * These rules need the control plane:
 * - No storage member is replaced if it reaches the others, or if a handover would do. A node that
 *   was involved in a fault which has ended is excused, and so are one whose disk is slow enough
 *   to stall it, one that has found a corrupt item, and a move of plannedMoves.ts.
 * - No replacement costs a group its majority.
 * - Healing settles after at most four new leaders and four new members, besides one planned move.
 *
 * A group has settled if neither its leader nor its members change during the time in which the
 * healer must notice a failure.
 */
import type { GroupObligations } from './obligations.ts';

/** An election, a handover, and one of each after a replacement. */
const leaderMovesMax = 4;
/** A log replica and then a storage replica, for each of two faults. */
const replacementsMax = 4;

export class Settling {
  /** When the leader or the members last changed. */
  lastChangeUs: number;
  #soundMembers: readonly string[];
  readonly #couldServe: boolean;
  readonly #firstEpoch: number;
  #epoch: number;
  #leader: string | undefined;
  #leaderMoves = 0;
  #hasPlannedMove = false;

  /** `isSuspect` accepts the members that may be replaced for a fault that has just ended. */
  constructor(first: GroupObligations, nowUs: number, isSuspect: (member: string) => boolean) {
    this.lastChangeUs = nowUs;
    this.#soundMembers = first.soundMembers.filter((member) => !isSuspect(member));
    this.#couldServe = first.whyNotServing === undefined;
    this.#firstEpoch = first.group.epochs.length;
    this.#epoch = this.#firstEpoch;
    this.#leader = first.leader;
  }

  /** Returns the violation, if any. */
  observe(
    { group, leader, name, whyNotServing }: GroupObligations,
    nowUs: number,
    isPlannedMove: (member: string) => boolean,
  ): string | undefined {
    const epoch = group.epochs.length;
    const hasMoved = leader !== undefined && leader !== this.#leader;
    if (hasMoved || epoch !== this.#epoch) this.lastChangeUs = nowUs;
    if (hasMoved) this.#leaderMoves += 1;
    this.#leader = leader ?? this.#leader;
    const formerMembers = group.epochs[this.#epoch - 1]!.members;
    this.#epoch = epoch;

    const { members } = group.epochs.at(-1)!;
    this.#hasPlannedMove ||= formerMembers.some(
      (member) => !members.includes(member) && isPlannedMove(member),
    );
    const removed = this.#soundMembers.find((member) => !members.includes(member));
    if (removed !== undefined && !isPlannedMove(removed))
      return `a member is replaced needlessly: ${removed}, in ${name}`;
    this.#soundMembers = this.#soundMembers.filter((member) => member !== removed);
    if (this.#couldServe && whyNotServing === 'noMajority')
      return `a replacement costs a group its majority: ${name}`;
    const replacements = epoch - this.#firstEpoch - Number(this.#hasPlannedMove);
    if (this.#leaderMoves > leaderMovesMax || replacements > replacementsMax)
      return `healing does not settle: ${name} has had ${this.#leaderMoves} new leaders and ${replacements} new members`;
    return undefined;
  }
}
