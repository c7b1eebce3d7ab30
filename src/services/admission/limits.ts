/**
 * The throughput limits of partitions and nodes, in tokens: thousandths of a capacity unit.
 *
 * Invariant: A partition's allocated rate never exceeds its ceiling.
 */
import type { Kind, PartitionLimits, Tokens } from '../../protocol/partitionAdmission.ts';

/** The number of tokens in one capacity unit. */
export const unitTokens = 1_000;
/** Buckets are refilled at most once per tick. */
export const tickMs = 100;
export const ticksASecond = 1_000 / tickMs;
/** Unused capacity accumulates for this long, for bursts. */
export const burstSeconds = 300;

/** DynamoDB's limit for one partition, in units per second. */
export const partitionMax: Tokens = { read: 3_000, write: 1_000 };
/** A node's capacity in addition to what it has allocated, in units per second. */
const nodeUnits: Tokens = { read: 60_000, write: 20_000 };

const each = (f: (kind: Kind) => number): Tokens => ({ read: f('read'), write: f('write') });

/** Converts units per second to tokens per tick. */
const tokensATick = (units: number): number => Math.round((units * unitTokens) / ticksASecond);
/**
 * One second's tokens, but at least one unit: the protocol lets no request cost more than a full
 * bucket.
 */
const aSecond = (units: number): number => Math.max(unitTokens, tokensATick(units) * ticksASecond);

/**
 * The bucket limits for a partition whose allocated rate is `share` units per second, possibly a
 * fraction.
 */
export function limitsOf(share: Tokens): PartitionLimits {
  const units = each((kind) => Math.min(share[kind], partitionMax[kind]));
  return {
    allocatedCap: each((kind) => aSecond(units[kind])),
    allocatedRate: each((kind) => tokensATick(units[kind])),
    burstCap: each((kind) => tokensATick(units[kind]) * ticksASecond * burstSeconds),
    ceilingCap: each((kind) => aSecond(partitionMax[kind])),
    ceilingRate: each((kind) => tokensATick(partitionMax[kind])),
  };
}

/** A node's capacity covers everything that it has allocated, plus headroom for bursts. */
export function nodeLimits(allocated: Tokens): { readonly cap: Tokens; readonly rate: Tokens } {
  const units = each((kind) => nodeUnits[kind] + allocated[kind]);
  return {
    cap: each((kind) => aSecond(units[kind])),
    rate: each((kind) => tokensATick(units[kind])),
  };
}
