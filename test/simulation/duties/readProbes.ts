/**
 * Asks a replica for each kind of read, without a client or a message. The states in which it must
 * refuse, such as a rebuild or an expired lease, are too brief for clients to meet with every kind.
 *
 * Item and range reads are probed every 50 ms. Followers are asked for consistent reads only by
 * clients.
 */
import type { Replica } from '../../../src/services/replica/replica.ts';
import { unlessDamaged } from '../storage/storedItems.ts';
import type { Violation } from './duty.ts';

function servesItemOrRange({ calls }: Replica, isEventual: boolean): boolean {
  const snapshot = unlessDamaged(() => calls.snapshot(isEventual));
  void snapshot?.close();
  let isServed = snapshot !== undefined;
  unlessDamaged(() =>
    calls.read('probe', isEventual, ({ status }) => (isServed ||= status === 'ok')),
  );
  return isServed;
}

export function probeConsistentReads(replica: Replica, whyNotServing: string): Violation {
  const isServed = servesItemOrRange(replica, false);
  return isServed ? `would answer a consistent read, although ${whyNotServing}` : undefined;
}

/** For a replica whose items, which reflect the slot `applied`, are behind its commit index. */
export function probeEventualReads(replica: Replica, applied: number): Violation {
  const { commit } = replica.stateWithoutLeases;
  const isServed = servesItemOrRange(replica, true);
  return isServed
    ? `would answer an eventual read from the items of slot ${applied}, although it has committed ${commit}`
    : undefined;
}
