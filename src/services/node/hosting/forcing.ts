/**
 * The node's side of forced recovery, in which an operator declares members of a group lost. See
 * src/services/replica/force.ts and src/services/node/hosting/doubts.ts.
 *
 * Invariants:
 * - Before changing anything else, the node durably records that the lost nodes must be ignored if
 *   they return with their old data.
 * - Recovery from a single replica does not proceed while the archive cannot be read.
 */
import type { State } from '../../../protocol/membership/state.ts';
import { noop } from '../../../protocol/replication/commandLog.ts';
import type { Command } from '../../../protocol/replication/commandLog.ts';
import type { Archive } from '../../../storage/archive/archive.ts';
import type { ArchiveOwner } from '../../../storage/archive/archiveOwner.ts';
import type { Clock } from '../../../world/clock.ts';
import type { CallResult } from '../../replica/calls.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Force, Without } from '../../requests/requestCodec.ts';
import { commandOf } from '../archiving/archivedCommand.ts';
import type { Doubts } from './doubts.ts';
import type { OtherLogs } from '../disk/otherLogs.ts';

export interface ForcingNode {
  readonly replica: Replica | undefined;
  readonly doubts: Pick<Doubts, 'proceedWithout'> | undefined;
  readonly clock: Clock;
  readonly archive: Archive | undefined;
  /** This region's identity. */
  readonly owner: ArchiveOwner;
  readonly others: Pick<OtherLogs, 'giveUp'> | undefined;
}

const refused = (value: string): CallResult => ({ status: 'failed', value });

export function forced(group: number, op: Force | Without, node: ForcingNode): Promise<CallResult> {
  const done = op.kind === 'force' ? fromCopy(group, op, node) : without(group, op, node);
  return done.catch((error: unknown) => refused((error as Error).message));
}

async function without(group: number, op: Without, node: ForcingNode): Promise<CallResult> {
  await node.others?.giveUp(op.lost);
  if (node.doubts?.proceedWithout(group, op.members) === true) return { status: 'ok', value: null };
  return refused('its members have changed: try again');
}

async function fromCopy(group: number, op: Force, node: ForcingNode): Promise<CallResult> {
  const { replica, clock, others } = node;
  if (replica === undefined) return refused('it has no replica of the group');
  if (replica.serving) return refused('the group has a serving leader and needs no recovery');
  const after = replica.state.commit;
  const commands = await archivedAfter(group, replica.state, node);
  await others?.giveUp(op.lost);
  const { epoch, members, storage } = op;
  const args = { epoch, members, storage, archived: { after, commands } };
  if (replica.force({ ...args, nowMs: clock.nowMs() })) return { status: 'ok', value: null };
  return refused('its members have changed, or a lease may still be valid: try again');
}

/**
 * The commands that the replica lacks up to `begins`, the slot of the archive's first snapshot. The
 * archive has no entries for them.
 */
function unlisted(group: number, { epoch, opened, commit, log }: State, begins: number): Command[] {
  if (begins <= commit) return [];
  // A child's first slot changes no item, whichever leader filled it: see
  // src/services/node/hosting/births.ts.
  const isUnwritten = epoch === 1 && opened > 0 && commit === opened;
  if (isUnwritten && begins === commit + 1) return [log.length > commit ? log.at(begins) : noop];
  throw new Error(
    `its replica ends at slot ${commit}, but the archive of group ${group} begins with a ` +
      'later snapshot. The archive is more complete: restore the region with triad restore --to',
  );
}

async function archivedAfter(
  group: number,
  state: State,
  { archive, owner }: ForcingNode,
): Promise<readonly Command[]> {
  const of = await archive?.owner();
  if (archive === undefined || of === undefined) return [];
  if (of.region !== owner.region || of.history !== owner.history) {
    throw new Error('the archive belongs to another region: correct `archive` in the config');
  }
  const through = await archive.through(group);
  const begins =
    through > 0
      ? (await archive.firstOf(group)) - 1
      : ((await archive.snapshots(group).births()).at(-1)?.slot ?? 0);
  const commands = unlisted(group, state, begins);
  const after = state.commit + commands.length;
  if (through <= after) return commands;
  for await (const entry of archive.entries(group, after + 1, through)) {
    const command = commandOf(entry);
    if (command === undefined) throw new Error(`slot ${entry.slot} was written by a newer version`);
    commands.push(command);
  }
  return commands;
}
