/**
 * Keeps join messages small. A member that is far behind first copies the chosen slots in chunks,
 * so that the leader's join carries only the rest of the log.
 *
 * Invariants: A join omits only chosen slots that the member has reported holding. The reassembled
 * join equals the one that the leader created.
 */
import { sameBallot } from '../../protocol/replication/ballot.ts';
import type { Join, Prepare, State } from '../../protocol/replication/state.ts';
import { commandSize } from './commandCodec.ts';

/** If a join's chosen entries exceed this size, the member must copy them first. */
const joinBytesMax = 4 << 20;
/** A member whose commit index is this far behind the candidate's copies the log first. */
const lagSlotsMax = 1_024;

/**
 * Whether a member that receives this prepare should copy the chosen slots that it lacks. It cannot know
 * their size, but a repeated prepare suggests that the leader found the join too large to send.
 */
export function needsCopy(state: State, { ballot, commit }: Prepare): boolean {
  const hasPromised = sameBallot(state.promised, ballot) && state.unsynced.length === 0;
  const awaitsJoin = hasPromised && !sameBallot(state.logBallot, ballot);
  return commit > state.commit + (awaitsJoin ? 0 : lagSlotsMax);
}

/**
 * Removes the slots up to `copiedThrough` from a join. Returns undefined if the remaining chosen slots are
 * too large, so the member must copy them. Slots that are not chosen can be sent only in the join.
 */
export function trimJoin(join: Join, copiedThrough: number, commit: number): Join | undefined {
  const { start, entries } = join;
  const omitted = Math.min(Math.max(0, Math.min(copiedThrough, commit) - start), entries.length);
  const rest = omitted > 0 ? entries.slice(omitted) : entries;
  let bytes = 0;
  for (const command of rest.slice(0, Math.max(0, commit - start - omitted)))
    bytes += commandSize(command);
  if (bytes > joinBytesMax) return undefined;
  return omitted > 0 ? { ...join, start: start + omitted, entries: rest } : join;
}
