/**
 * The `OnDemandThroughput` and `WarmThroughput` settings of tables and indexes.
 *
 * Invariants:
 * - A value that a request omits is unchanged.
 * - Warm throughput never decreases.
 */
import { onDemandUnits } from '../../services/admission/tableLimits.ts';
import { invalidValues } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table, Throughput, UnitsASecond } from './table.ts';

type Kind = keyof UnitsASecond;
type Asked = Readonly<Record<Kind, number | undefined>>;

export interface LimitsAsked {
  readonly onDemand?: Asked;
  readonly warm?: Asked;
}

type Limited = Pick<Table, 'throughput' | 'onDemand' | 'warm' | 'reached'>;

const kinds = ['read', 'write'] as const;
const names = {
  OnDemandThroughput: { read: 'MaxReadRequestUnits', write: 'MaxWriteRequestUnits' },
  WarmThroughput: { read: 'ReadUnitsPerSecond', write: 'WriteUnitsPerSecond' },
};
/** In `OnDemandThroughput`, this means unlimited. */
const none = -1;

function askedIn(given: Parameters, parameter: keyof typeof names): Asked | undefined {
  const inner = given.inner(parameter);
  if (inner === undefined) return undefined;
  const { read, write } = names[parameter];
  if (!inner.has(read) && !inner.has(write))
    throw invalidValues(`${parameter} must specify ${read}, ${write}, or both`);
  for (const name of [read, write]) {
    const units = inner.whole(name) ?? 1;
    if (units < 1 && (units !== none || parameter === 'WarmThroughput'))
      throw invalidValues(`Requested ${name} for ${parameter} must be greater than or equal to 1`);
  }
  return { read: inner.whole(read), write: inner.whole(write) };
}

export function limitsIn(given: Parameters): LimitsAsked {
  const onDemand = askedIn(given, 'OnDemandThroughput');
  const warm = askedIn(given, 'WarmThroughput');
  return { ...(onDemand && { onDemand }), ...(warm && { warm }) };
}

/**
 * The warm throughput: the highest of the requested value, the on-demand peak, and the throughput
 * that is allowed anyway.
 */
export const warmOf = ({ throughput, warm, reached }: Limited, kind: Kind): number =>
  Math.max(warm?.[kind] ?? 0, reached?.[kind] ?? 0, (throughput ?? onDemandUnits)[kind]);

/**
 * Preserves the warm throughput when the allowed throughput changes to `units`. Returns no field if
 * `units` already covers it.
 */
function keptWarm(before: Limited, units: UnitsASecond): Pick<Limited, 'warm'> {
  if (kinds.every((kind) => warmOf(before, kind) <= units[kind])) return {};
  return { warm: { read: warmOf(before, 'read'), write: warmOf(before, 'write') } };
}

/** Switches to on-demand billing. */
export function toOnDemand<T extends Limited>(before: T): Omit<T, 'throughput'> {
  const { throughput, ...rest } = before;
  if (throughput === undefined) return rest;
  return { ...rest, ...keptWarm(before, onDemandUnits) };
}

/** Switches to provisioned billing, which removes the on-demand limits. */
export function toProvisioned<T extends Limited>(
  before: T,
  throughput: Throughput,
): Omit<T, 'onDemand'> {
  const { onDemand: _, ...rest } = before;
  return { ...rest, throughput, ...keptWarm(before, throughput) };
}

function check(before: Limited, { onDemand, warm }: LimitsAsked): void {
  for (const kind of kinds) {
    if (before.throughput !== undefined && (onDemand?.[kind] ?? none) !== none)
      throw invalidValues(
        `${names.OnDemandThroughput[kind]} for OnDemandThroughput cannot be specified when table BillingMode is PROVISIONED.`,
      );
    if ((warm?.[kind] ?? Infinity) < warmOf(before, kind))
      throw invalidValues(
        `Requested ${names.WarmThroughput[kind]} for WarmThroughput is lower than the current ` +
          `${warmOf(before, kind)}, decreasing WarmThroughput is not supported`,
      );
  }
}

const merged = (before: UnitsASecond | undefined, { read, write }: Asked): UnitsASecond => ({
  read: read ?? before?.read ?? none,
  write: write ?? before?.write ?? none,
});

/** `before` must already have its new billing mode. */
export function withLimits<T extends Limited>(before: T, asked: LimitsAsked): T {
  check(before, asked);
  const { onDemand, warm } = asked;
  return {
    ...before,
    ...(onDemand && { onDemand: merged(before.onDemand, onDemand) }),
    ...(warm && { warm: merged(before.warm, warm) }),
  };
}
