/**
 * The capacity charge that a request carries to the partition that serves it, and its wire
 * encoding.
 *
 * Invariant: A node that does not support charges is never sent one.
 */
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';

export interface Toll {
  /** In tokens; see limits.ts. */
  readonly cost: number;
  /**
   * The partition's allocated rate for this kind of request, in thousandths of a unit per second.
   */
  readonly share: number;
  /**
   * If true, the request is throttled when the partition cannot pay. Otherwise it is only counted.
   */
  readonly isHeld: boolean;
}

/**
 * A client probes for support by reading this key in no group. A node that supports charges echoes
 * it.
 */
export const tollKey = 'toll';

export function writeToll(to: ByteWriter, { cost, share, isHeld }: Toll): void {
  to.count(cost).count(share).flag(isHeld);
}

export function readToll(from: ByteReader): Toll {
  return { cost: from.count(), share: from.count(), isHeld: from.flag() };
}
