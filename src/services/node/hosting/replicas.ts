/** The replicas of a node by their groups: whoever looks at thousands of them asks first whether any came or went. */
import type { Replica } from '../../replica/replica.ts';

export class Replicas extends Map<number, Replica> {
  /** How often one was put here, or taken away. */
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
