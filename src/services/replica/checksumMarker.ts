/**
 * Computes the checksum of a replica's items at one log slot, so that a scrub can compare replicas.
 * This is the replica's part of src/protocol/scrub.ts. The replica pauses at the marker slot only
 * to take a snapshot, and keeps applying entries while the snapshot is checksummed.
 *
 * Invariant: The snapshot reflects exactly the slots up to the marker.
 */
import { apply, init, report } from '../../protocol/scrub.ts';
import type { Replica } from '../../protocol/scrub.ts';
import { ItemsDamaged } from '../../storage/items/itemCodec.ts';
import type { ItemChecksum, ItemSnapshot } from '../../storage/items/itemSnapshot.ts';

/**
 * The result of a checksum request:
 * - 'read': the checksum was computed.
 * - 'passed': the replica had already applied slots beyond the marker.
 * - 'dropped': the replica did not reach the marker in time.
 * - 'damaged': the items are corrupt.
 * - 'unreadable': reading failed without evidence of corruption, for example for lack of file
 *   descriptors.
 */
export type ChecksumResult =
  | ({ readonly kind: 'read' } & ItemChecksum)
  | { readonly kind: 'passed' | 'dropped'; readonly applied: number }
  | { readonly kind: 'damaged' | 'unreadable'; readonly why: string };

export class ChecksumMarker {
  #state: Replica;
  #settled = false;
  readonly #markerSlot: number;
  readonly #onResult: (result: ChecksumResult) => void;

  constructor(applied: number, markerSlot: number, onResult: (result: ChecksumResult) => void) {
    this.#state = { ...init('replica'), marker: markerSlot };
    this.#markerSlot = markerSlot;
    this.#onResult = onResult;
    this.jumpTo(applied);
  }

  /** True once the marker no longer waits for the replica. */
  get settled(): boolean {
    return this.#settled;
  }

  /**
   * Returns how many of the next `count` entries may be applied before the snapshot must be taken.
   */
  advance(applied: number, count: number): number {
    if (applied !== this.#state.applied) this.jumpTo(applied);
    if (this.#settled) return count;
    const length = applied + count;
    for (let allowed = 0; allowed < count; allowed += 1) {
      const step = apply(this.#state, { length });
      if (step === undefined) return allowed;
      this.#state = step.state;
    }
    return count;
  }

  /** Sets the applied slot directly, for example after a snapshot was installed or discarded. */
  jumpTo(applied: number): void {
    this.#state = { ...this.#state, applied };
    if (applied > this.#markerSlot) this.#settle({ kind: 'passed', applied });
  }

  /** Takes the snapshot and starts its checksum, if the replica is at the marker. */
  checksumIfReached(openSnapshot: () => ItemSnapshot): void {
    if (this.#settled) return;
    // The protocol step uses a placeholder, because the replica cannot wait for the real checksum.
    const step = report(this.#state, { copy: 'snapshot' });
    if (step === undefined) return;
    this.#state = step.state;
    this.#settled = true;
    const opened = openSnapshot();
    opened
      .checksum()
      .finally(() => opened.close())
      .then(
        (sum) => this.#onResult({ kind: 'read', ...sum }),
        (error: unknown) => {
          const kind = error instanceof ItemsDamaged ? 'damaged' : 'unreadable';
          this.#onResult({ kind, why: (error as Error).message });
        },
      );
  }

  cancel(applied: number): void {
    this.#settle({ kind: 'dropped', applied });
  }

  #settle(result: ChecksumResult): void {
    if (this.#settled) return;
    this.#settled = true;
    this.#onResult(result);
  }
}
