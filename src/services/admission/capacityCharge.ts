/**
 * The capacity charge that a request carries to the partition that serves it, and its wire
 * encoding.
 */
import type { ByteReader, ByteWriter } from '../../platform/bytes.ts';

export interface CapacityCharge {
  /** The cost in tokens, which are thousandths of a capacity unit. */
  readonly cost: number;
  /**
   * The partition's allocated rate for this kind of request, in thousandths of a unit per second.
   */
  readonly share: number;
  /**
   * Whether the charge is enforced. If true, the request is throttled when the partition cannot
   * pay. Otherwise it is only counted.
   */
  readonly isEnforced: boolean;
}

/** A client of the last release sends charges only to a node that echoes this key, read in no group. */
export const chargeProbeKey = 'toll';

export function writeCapacityCharge(
  writer: ByteWriter,
  { cost, share, isEnforced }: CapacityCharge,
): void {
  writer.count(cost).count(share).flag(isEnforced);
}

export function readCapacityCharge(reader: ByteReader): CapacityCharge {
  return { cost: reader.count(), share: reader.count(), isEnforced: reader.flag() };
}
