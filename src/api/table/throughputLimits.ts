/**
 * `OnDemandThroughput` and `WarmThroughput`, of tables and of their indexes. What must hold: what a request
 * does not name stays as it is; what a table is kept ready for never shrinks.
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
/** Of `OnDemandThroughput`: without end. */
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

/** The highest of what was requested, what it has reached on demand, and what it may consume anyway. */
export const warmOf = ({ throughput, warm, reached }: Limited, kind: Kind): number =>
  Math.max(warm?.[kind] ?? 0, reached?.[kind] ?? 0, (throughput ?? onDemandUnits)[kind]);

/** With these units from now on it is still ready for what it was; nothing where that needs no record. */
function keptWarm(before: Limited, units: UnitsASecond): Pick<Limited, 'warm'> {
  if (kinds.every((kind) => warmOf(before, kind) <= units[kind])) return {};
  return { warm: { read: warmOf(before, 'read'), write: warmOf(before, 'write') } };
}

/** Paid by the request from now on. */
export function toOnDemand<T extends Limited>(before: T): Omit<T, 'throughput'> {
  const { throughput, ...rest } = before;
  if (throughput === undefined) return rest;
  return { ...rest, ...keptWarm(before, onDemandUnits) };
}

/** Paid by these units from now on, which leaves no place for the limits of on demand. */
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

/** `before`: as it is paid for from now on. */
export function withLimits<T extends Limited>(before: T, asked: LimitsAsked): T {
  check(before, asked);
  const { onDemand, warm } = asked;
  return {
    ...before,
    ...(onDemand && { onDemand: merged(before.onDemand, onDemand) }),
    ...(warm && { warm: merged(before.warm, warm) }),
  };
}
