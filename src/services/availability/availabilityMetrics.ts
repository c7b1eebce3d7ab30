/**
 * Exports availability and alarms as Prometheus gauges.
 *
 * Invariant: A series disappears as soon as its table, canary or alarm is no longer in the status.
 */
import { Gauge } from 'prom-client';
import type { Registry } from 'prom-client';
import type { AvailabilityStatus, Figures, Seen } from './availability.ts';
import { availabilityOf, kinds } from './counts.ts';

export function availabilityMetrics(registry: Registry): (status: AvailabilityStatus) => void {
  const gauge = (name: string, help: string, labelNames: readonly string[]): Gauge =>
    new Gauge({ name, help, labelNames, registers: [registry] });
  const share = 'Fraction of requests in the last 5 minutes that did not fail';
  const service = gauge('triad_availability', share, ['by', 'op']);
  const tables = gauge('triad_table_availability', share, ['table', 'by', 'op']);
  const canaries = gauge('triad_canary_availability', share, ['zone', 'op']);
  const silent = gauge('triad_canary_silent_seconds', 'Seconds since the canary last reported', [
    'zone',
  ]);
  const alarms = gauge('triad_alarm', '1 for each active alarm', ['rule', 'subject', 'op']);
  return (status) => {
    for (const each of [service, tables, canaries, silent, alarms]) each.reset();
    setSeen(service, {}, status.service);
    for (const { table, ...seen } of status.tables) setSeen(tables, { table }, seen);
    for (const { zone, silentMs, ...figures } of status.canaries) {
      set(canaries, { zone }, figures);
      silent.set({ zone }, silentMs / 1_000);
    }
    for (const { rule, subject, kind = '' } of status.alarms)
      alarms.set({ rule, subject, op: kind }, 1);
  };
}

type Labels = Readonly<Record<string, string>>;

function setSeen(gauge: Gauge, labels: Labels, { served, clients }: Seen): void {
  if (served !== undefined) set(gauge, { ...labels, by: 'endpoints' }, served);
  if (clients !== undefined) set(gauge, { ...labels, by: 'clients' }, clients);
}

function set(gauge: Gauge, labels: Labels, { lately }: Figures): void {
  for (const op of kinds) gauge.set({ ...labels, op }, availabilityOf(lately[op]));
}
