/**
 * What a partition and a node may serve, in the tokens that the protocol counts: thousandths of a
 * capacity unit. What must hold: a partition's share never lies above its ceiling.
 */
import type { Kind, PartitionLimits, Tokens } from '../../protocol/partitionAdmission.ts';

/** Of one capacity unit. */
export const unitTokens = 1_000;
/** Time passes in steps so long: buckets are filled no more often. */
export const tickMs = 100;
export const ticksASecond = 1_000 / tickMs;
/** Unused capacity is kept for so long. */
export const burstSeconds = 300;

/** What AWS gives to one partition, in units a second. */
export const partitionMax: Tokens = { read: 3_000, write: 1_000 };
/** What a node serves beside what it has allocated, in units a second. */
const nodeUnits: Tokens = { read: 60_000, write: 20_000 };

const each = (f: (kind: Kind) => number): Tokens => ({ read: f('read'), write: f('write') });

/** Of units a second, in tokens and ticks. */
const tokensATick = (units: number): number => Math.round((units * unitTokens) / ticksASecond);
/** The protocol lets no request cost more than a full bucket. */
const aSecond = (units: number): number => Math.max(unitTokens, tokensATick(units) * ticksASecond);

/** `share`: of a partition, in units a second; may be a fraction. */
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

/** A node is provisioned for all that it has allocated, and has more to spare for bursts. */
export function nodeLimits(allocated: Tokens): { readonly cap: Tokens; readonly rate: Tokens } {
  const units = each((kind) => nodeUnits[kind] + allocated[kind]);
  return {
    cap: each((kind) => aSecond(units[kind])),
    rate: each((kind) => tokensATick(units[kind])),
  };
}
