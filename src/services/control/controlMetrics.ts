/** What the control plane measures of its region; docs/triad/operating/alerts.yml has rules for it. */
import { Gauge } from 'prom-client';
import { availabilityMetrics } from '../availability/availabilityMetrics.ts';
import { processRegistry } from '../region/processMetrics.ts';
import type { RegionStatus } from './regionStatus.ts';

const gauges: Readonly<Record<string, readonly [string, (status: RegionStatus) => number]>> = {
  triad_nodes_up: ['Nodes that answer', ({ nodes }) => nodes.filter(({ up }) => up).length],
  triad_nodes: ['Nodes of the region', ({ nodes }) => nodes.length],
  triad_nodes_degraded: [
    'Nodes that answer, and say that something is not well',
    ({ nodes }) => nodes.filter(({ reasons }) => reasons.length > 0).length,
  ],
  triad_groups_serving: [
    'Groups whose leader serves',
    ({ groups }) => groups.filter(({ leader }) => leader !== '').length,
  ],
  triad_region_groups: ['Groups of the region', ({ groups }) => groups.length],
  triad_table_partitions: [
    'Groups that tables have',
    ({ tables = [] }) => tables.reduce((sum, { partitions }) => sum + partitions.length, 0),
  ],
  triad_splits_under_way: [
    'Groups that are splitting',
    ({ tables = [] }) => tables.reduce((sum, { splits }) => sum + splits, 0),
  ],
  triad_scrub_oldest_age_seconds: [
    'Since the group was scrubbed that waits longest, or the control plane began',
    ({ scrub }) => scrub?.oldestSeconds ?? 0,
  ],
  triad_scrub_groups_lacking: [
    'Groups of which the last scrub could not compare all',
    ({ scrub }) => scrub?.lacking ?? 0,
  ],
  triad_scrub_groups_differing: [
    'Groups in which the last scrub found something that differs',
    ({ scrub }) => scrub?.findings.length ?? 0,
  ],
  triad_certificate_left_seconds: [
    'Until its certificate ends; +Inf: none',
    ({ certificateLeftMs = Infinity }) => certificateLeftMs / 1_000,
  ],
};

/** Gives the metrics as Prometheus reads them. */
export function controlMetrics(): (status: RegionStatus) => Promise<string> {
  const registry = processRegistry();
  const all = Object.entries(gauges).map(([name, [help, valueOf]]) => {
    return { gauge: new Gauge({ name, help, registers: [registry] }), valueOf };
  });
  const showAvailability = availabilityMetrics(registry);
  return (status) => {
    if (status.availability !== undefined) showAvailability(status.availability);
    for (const { gauge, valueOf } of all) gauge.set(valueOf(status));
    return registry.metrics();
  };
}
