/**
 * The control plane's Prometheus metrics for its region. The alerting rules are in
 * docs/triad/operating/alerts.yml.
 */
import { Gauge } from 'prom-client';
import { availabilityMetrics } from '../../availability/availabilityMetrics.ts';
import { processRegistry } from '../../region/processMetrics.ts';
import type { RegionStatus } from './regionStatus.ts';

/** Each gauge's help text, and the function that computes its value from the region's status. */
const gauges: Readonly<Record<string, readonly [string, (status: RegionStatus) => number]>> = {
  triad_nodes_up: [
    'Nodes that respond to the control plane',
    ({ nodes }) => nodes.filter(({ up }) => up).length,
  ],
  triad_nodes: ['Nodes configured in the region', ({ nodes }) => nodes.length],
  triad_nodes_degraded: [
    'Responding nodes that report a health problem',
    ({ nodes }) => nodes.filter(({ reasons }) => reasons.length > 0).length,
  ],
  triad_groups_serving: [
    'Replication groups with a serving leader',
    ({ groups }) => groups.filter(({ leader }) => leader !== '').length,
  ],
  triad_region_groups: ['Replication groups in the region', ({ groups }) => groups.length],
  triad_table_partitions: [
    'Table partitions',
    ({ tables = [] }) => tables.reduce((sum, { partitions }) => sum + partitions.length, 0),
  ],
  triad_splits_under_way: [
    'Partitions being split',
    ({ tables = [] }) => tables.reduce((sum, { splits }) => sum + splits, 0),
  ],
  triad_archive_lag_seconds: [
    'Seconds since the latest time through which the archive is complete, ' +
      'or since the control plane started; 0 without an archive',
    ({ archive }) => archive?.lagSeconds ?? 0,
  ],
  triad_scrub_oldest_age_seconds: [
    'Seconds since the least recently scrubbed group was scrubbed, ' +
      'or since the control plane started',
    ({ scrub }) => scrub?.oldestSeconds ?? 0,
  ],
  triad_scrub_groups_lacking: [
    'Groups whose last scrub was incomplete',
    ({ scrub }) => scrub?.lacking ?? 0,
  ],
  triad_scrub_groups_differing: [
    'Groups whose last scrub found a difference',
    ({ scrub }) => scrub?.findings.length ?? 0,
  ],
  triad_certificate_left_seconds: [
    'Seconds until the mTLS certificate expires; +Inf without one',
    ({ certificateLeftMs = Infinity }) => certificateLeftMs / 1_000,
  ],
};

/** Returns a function that renders a region's status in the Prometheus text format. */
export function controlMetrics(): (status: RegionStatus) => Promise<string> {
  const registry = processRegistry();
  const simpleGauges = Object.entries(gauges).map(([name, [help, valueOf]]) => {
    return { gauge: new Gauge({ name, help, registers: [registry] }), valueOf };
  });
  const majorityInZone = new Gauge({
    name: 'triad_group_majority_in_zone',
    help: '1 for each group with a majority of its members in one zone',
    labelNames: ['group', 'zone'],
    registers: [registry],
  });
  const metadataUp = new Gauge({
    name: 'triad_metadata_up',
    help: '1 for each metadata instance that responds to the control plane, and 0 for the others',
    labelNames: ['node'],
    registers: [registry],
  });
  const updateAvailability = availabilityMetrics(registry);
  return (status) => {
    if (status.availability !== undefined) updateAvailability(status.availability);
    for (const { gauge, valueOf } of simpleGauges) gauge.set(valueOf(status));
    metadataUp.reset();
    for (const { node, up } of status.metadata ?? []) metadataUp.set({ node }, Number(up));
    majorityInZone.reset();
    for (const { group, majorityZone: zone } of status.groups) {
      if (zone !== undefined) majorityInZone.set({ group, zone }, 1);
    }
    return registry.metrics();
  };
}
