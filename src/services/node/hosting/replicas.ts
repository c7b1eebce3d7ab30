/**
 * A node's replicas by group number. A change counter lets callers skip a scan of thousands of
 * replicas if none was added or removed.
 */
import type { Replica } from '../../replica/replica.ts';

export class Replicas extends Map<number, Replica> {
  /** The number of insertions and deletions so far. */
  changes = 0;

  override set(group: number, replica: Replica): this {
    this.changes += 1;
    return super.set(group, replica);
  }

  override delete(group: number): boolean {
    this.changes += 1;
    return super.delete(group);
  }
}
