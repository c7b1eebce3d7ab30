/**
 * Steps of replicas for whoever holds them to specs/replication/Replication.tla as they are taken. What must hold: a
 * step that is not judged is one that changes the members, or that the spec leaves out.
 */
import { join } from 'node:path';
import { root } from '../memberStep/binding.ts';
import type { Taken } from '../memberStep/taken.ts';
import { slotOf } from './states.ts';

export const replicationStep = {
  spec: join(root, 'src/recorded/replicationStep/ReplicationStep.tla'),
  model: join(root, 'src/recorded/replicationStep/ReplicationStep.cfg'),
  libraries: ['specs/replication', 'specs/library'].map((each) => join(root, each)),
};

/** Membership's, what an operator forces, and how a process begins. */
const leftOut = new Set([
  'Reconfigure',
  'Announce',
  'Install',
  'Copy',
  'Truncate',
  'Force',
  'Keep',
  'Start',
  'Restart',
]);

export function isOfSpec({ action, args, before, after }: Taken): boolean {
  if (leftOut.has(action) || after.epoch !== before.epoch) return false;
  // Calls are known for longer than their slots are there.
  if (action === 'Recognize' && slotOf(before, args.call) === 0) return false;
  // What a table decides on is no single value.
  if (action === 'Put' && after.log === before.log) return args.condition !== undefined;
  // A leader that inherits the end of its epoch adds nothing to it.
  const { log } = after;
  const isClosed = log.length > log.base && log.at(log.length).kind === 'reconfigure';
  return !(action === 'ReceivePromise' && isClosed);
}
