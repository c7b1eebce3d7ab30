/**
 * Computes the checksum of a replica's items at one agreed log slot, the "marker", so that a scrub
 * (a consistency check) can compare the replicas of a group. This is the replica's part of
 * src/protocol/scrub.ts. The replica pauses at the marker only to take a snapshot, and keeps
 * applying entries while the snapshot is checksummed.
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
  #isSettled = false;
  readonly #markerSlot: number;
  readonly #onResult: (result: ChecksumResult) => void;

  constructor(appliedSlot: number, markerSlot: number, onResult: (result: ChecksumResult) => void) {
    this.#state = { ...init('replica'), marker: markerSlot };
    this.#markerSlot = markerSlot;
    this.#onResult = onResult;
    this.jumpTo(appliedSlot);
  }

  /**
   * True once the snapshot has been taken or the request has failed, so that the replica no longer
   * has to pause.
   */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /**
   * Returns how many of the next `count` entries may be applied before the snapshot must be taken.
   * `applied` is the last slot that the replica has applied.
   */
  advance(appliedSlot: number, count: number): number {
    if (appliedSlot !== this.#state.applied) this.jumpTo(appliedSlot);
    if (this.#isSettled) return count;
    const length = appliedSlot + count;
    for (let allowed = 0; allowed < count; allowed += 1) {
      const step = apply(this.#state, { length });
      if (step === undefined) return allowed;
      this.#state = step.state;
    }
    return count;
  }

  /** Sets the applied slot directly, for example after a snapshot was installed or discarded. */
  jumpTo(appliedSlot: number): void {
    this.#state = { ...this.#state, applied: appliedSlot };
    if (appliedSlot > this.#markerSlot) this.#settle({ kind: 'passed', applied: appliedSlot });
  }

  /** Takes the snapshot and starts its checksum, if the replica is at the marker. */
  checksumIfReached(openSnapshot: () => ItemSnapshot): void {
    if (this.#isSettled) return;
    // The protocol step uses a placeholder, because the replica cannot wait for the real checksum.
    const step = report(this.#state, { copy: 'snapshot' });
    if (step === undefined) return;
    this.#state = step.state;
    this.#isSettled = true;
    const snapshot = openSnapshot();
    this.#checksum(snapshot)
      .finally(() => snapshot.close())
      .then(
        (itemChecksum) => this.#onResult({ kind: 'read', ...itemChecksum }),
        (error: unknown) => {
          const kind = error instanceof ItemsDamaged ? 'damaged' : 'unreadable';
          this.#onResult({ kind, why: (error as Error).message });
        },
      );
  }

  #checksum(snapshot: ItemSnapshot): Promise<ItemChecksum> {
    if (snapshot.slot === this.#markerSlot) return snapshot.checksum();
    const message = `checksumMarker: the snapshot is at slot ${snapshot.slot}, not ${this.#markerSlot}`;
    return Promise.reject(new Error(message));
  }

  cancel(appliedSlot: number): void {
    this.#settle({ kind: 'dropped', applied: appliedSlot });
  }

  #settle(result: ChecksumResult): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#onResult(result);
  }
}
