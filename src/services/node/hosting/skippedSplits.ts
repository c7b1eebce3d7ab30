/**
 * Starts a child replica that version 0.3 or earlier skipped, after the split has left the parent's
 * log. This is `StartFromPeer` in specs/repair/ChildStart.tla.
 *
 * The range of the child's predecessor in key order still names the child and its initial members.
 * Only the slot of the split is missing. Any other member knows it, because a group truncates
 * nothing until all of its members have reported.
 */
import { startFromPeer } from '../../../protocol/childStart.ts';
import type { Child } from '../../../protocol/split.ts';
import { groupNumberMax } from '../../../storage/items/extent.ts';
import { ItemsDamaged } from '../../../storage/items/itemCodec.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ReplicaHost } from './hosting.ts';

interface SkippedSplitContext {
  readonly hosting: Pick<ReplicaHost, 'replicas' | 'childReplicas'>;
  /** Whether the log has ever lost records of an unknown group. */
  readonly hasForgotten: boolean;
  readonly reply: (message: GroupMessage) => void;
}

/** The group that follows a replica's range, if the replica's name is among its initial members. */
function successorOf({ hasItems, calls, stateWithoutLeases }: Replica): Child | undefined {
  try {
    const child = hasItems ? calls.range?.child : undefined;
    return child?.members.includes(stateWithoutLeases.group.id) === true ? child : undefined;
  } catch (error) {
    if (error instanceof ItemsDamaged) return undefined;
    throw error;
  }
}

/**
 * Handles a message for a group that has no replica here. Members that lack a leader or items keep
 * asking for them. If the group has a leader, the control plane replaces the missing member instead.
 */
export function startSkippedChild(
  group: number,
  message: GroupMessage,
  context: SkippedSplitContext,
): void {
  const { type } = message;
  if (type !== 'question' && type !== 'itemsRequest' && type !== 'logTruncated') return;
  const { replicas, childReplicas } = context.hosting;
  if (group <= configuredGroupsMax || group > groupNumberMax) return;
  if (startFromPeer(childReplicas.phaseOf(group), context) === undefined) return;
  const predecessor = [...replicas.values()].find((each) => successorOf(each)?.group === group);
  if (predecessor === undefined) return;
  if (type !== 'logTruncated')
    return context.reply({ type: 'copyRequest', epoch: 1, chosenThrough: 0 });
  const { epoch, opened: slot, members } = message.from;
  const isUntruncated = epoch === 1 && message.slot === slot;
  if (isUntruncated && predecessor.stateWithoutLeases.commit >= slot)
    childReplicas.onSplitCommitted({ group, members, slot }, predecessor);
}
