/** Judges a fleet run from its clients' calls and replies, by the promises of docs/triad/tables.md. */
import { checkLinearizable, kv, type Operation } from 'bisim/history';
import * as limits from '../capacityLimits.ts';
import { callText } from '../failureContext.ts';
import type { FleetTable, Write } from './fleetClients.ts';
import { searchVerdict } from '../searchVerdict.ts';

/** What the faults of a run allow a table. */
export interface Allowance {
  readonly endpoints: number;
  /** The full buckets that it may serve in one window. */
  readonly bursts: number;
  /** The servers that may each grant its rate. */
  readonly servers: number;
  /** How often a server may have granted tokens of which the next one had not heard. */
  readonly serverChanges: number;
}

/** Less than the 250 ms that an endpoint waits for a silent server, and far more than a write takes. */
const stallUs = 150_000;
/** Endpoints keep some tokens, and lose some when they stop. */
const burstFractionMin = 0.8;

export function historyFailure(history: readonly Operation[]): string | undefined {
  const result = checkLinearizable(history, kv);
  const { verdict, reason = '', operationsInvolved = [] } = result;
  if (searchVerdict(result) === 'ok') return undefined;
  const summary = `with throttled writes as failed operations, the history is not linearizable: ${verdict}: ${reason}`;
  return [summary, ...operationsInvolved.map(callText)].join('\n');
}

/** `stored` are the writes of an overloaded table that took effect. */
export function boundFailure(
  { name, rate }: FleetTable,
  stored: readonly limits.TimedCost[],
  { endpoints, bursts, servers, serverChanges }: Allowance,
): string | undefined {
  const total = stored.reduce((sum, { units }) => sum + units, 0);
  if (total < burstFractionMin * limits.burstSeconds * rate)
    return `${name} has served only ${total} units, less than its burst at ${rate} a second`;
  const costMax = Math.max(...stored.map(({ units }) => units));
  const overdraft = costMax + rate * (limits.creditSeconds + limits.refundSeconds);
  const seconds =
    bursts * limits.burstSeconds +
    limits.tokenLifetimeSeconds +
    serverChanges * limits.unreportedSeconds;
  const allowed = rate * seconds + endpoints * overdraft;
  const excess = Math.round(limits.greatestExcess(stored, rate * servers));
  return excess > allowed
    ? `WindowInv does not hold: ${name} has served ${excess} units above ${rate * servers} a second, and ${allowed} are allowed`
    : undefined;
}

/** `writes` are those of tables well below their limits. From `calmFromUs` on, no fault delays their items. */
export function serviceFailure(writes: readonly Write[], calmFromUs: number): string | undefined {
  const textOf = ({ kind, table, host, fromUs }: Write): string =>
    `a write (${kind}) of ${table.name} at ${host}, sent at ${fromUs} µs,`;
  const throttled = writes.find(({ reply }) => reply === 'throttled');
  if (throttled !== undefined) return `${textOf(throttled)} was throttled far below the limit`;
  const stalled = writes.find(
    ({ fromUs, untilUs, reply }) =>
      fromUs >= calmFromUs && (reply !== 'served' || untilUs - fromUs > stallUs),
  );
  return (
    stalled &&
    `${textOf(stalled)} took ${stalled.untilUs - stalled.fromUs} µs (${stalled.reply}), long after the last fault`
  );
}
