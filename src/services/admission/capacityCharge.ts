/**
 * The capacity charge that a request carries to the partition that serves it, and its wire
 * encoding.
 *
 * Invariant: A node that does not support charges is never sent one.
 */
import type { ByteReader, ByteWriter } from '../../platform/bytes.ts';

export interface CapacityCharge {
  /** In tokens; see limits.ts. */
  readonly cost: number;
  /**
   * The partition's allocated rate for this kind of request, in thousandths of a unit per second.
   */
  readonly share: number;
  /**
   * Whether the charge is enforced. If true, the request is throttled when the partition cannot
   * pay. Otherwise it is only counted.
   */
  readonly isHeld: boolean;
}

/**
 * A client probes for support by reading this key in no group. A node that supports charges echoes
 * it.
 */
export const chargeProbeKey = 'toll';

export function writeCapacityCharge(to: ByteWriter, { cost, share, isHeld }: CapacityCharge): void {
  to.count(cost).count(share).flag(isHeld);
}

export function readCapacityCharge(from: ByteReader): CapacityCharge {
  return { cost: from.count(), share: from.count(), isHeld: from.flag() };
}
