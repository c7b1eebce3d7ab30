/**
 * For each Prometheus rule in docs/triad/operating/alerts.yml, metrics that trigger it, and a near
 * miss that does not.
 */
import type { Rule } from '../../../src/services/availability/alarms.ts';
import { RequestMetrics } from '../../../src/services/node/serving/requestMetrics.ts';
import type { CallKind } from '../../../src/services/node/serving/requestMetrics.ts';
import type { Response } from '../../../src/services/requests/requestCodec.ts';

/** Time series by name and labels, with one value per minute in promtool's notation. */
export type Series = Readonly<Record<string, string>>;

export interface AlertCase {
  /** The alert fires after exactly this many minutes of the fault. */
  readonly minutes: number;
  readonly faulty: Series;
  readonly harmless: Series;
}

/** The longest `for` duration of any rule. */
const minutesMax = 120;
const constant = (value: number): string => `${value}x${minutesMax}`;
const absent = `_x${minutesMax}`;
const daySeconds = 86_400;
const canarySilentSeries = 'triad_canary_silent_seconds{zone="z1"}';

type Responses = readonly [
  count: number,
  kind: CallKind,
  status: Response['status'],
  tookMs: number,
];

/** Returns the series that a node exports if it sends these responses every minute. */
function requestSeries(...responses: readonly Responses[]): Series {
  const metrics = new RequestMetrics();
  for (const [count, ...response] of responses)
    for (let i = 0; i < count; i += 1) metrics.record(...response);
  const samples = [...metrics.text.matchAll(/^(triad_\S+) (\S+)$/gm)];
  // Series that stay at zero are left out, except those of writes, whose kind is 'change'.
  const relevantSamples = samples.filter(
    ([, name = '', value]) => value !== '0' || name.includes('change'),
  );
  return Object.fromEntries(relevantSamples.map(([, name = '', value]) => [name, `0+${value}x20`]));
}

/** The metrics of a healthy region. Each case overrides some of them. */
export const healthyRegion: Series = {
  triad_nodes: constant(4),
  triad_nodes_up: constant(4),
  triad_region_groups: constant(8),
  triad_groups_serving: constant(8),
  triad_table_partitions: constant(3),
  [canarySilentSeries]: constant(1),
  triad_disk_size_bytes: constant(1_000),
};

/** A case for a rule that fires once a gauge has had its faulty value for `minutes`. */
const gaugeCase = (
  name: string,
  faultyValue: number,
  harmlessValue: number,
  minutes = 0,
): AlertCase => ({
  minutes,
  faulty: { [name]: constant(faultyValue) },
  harmless: { [name]: constant(harmlessValue) },
});

/** An alarm that has cleared is no longer exported, so its series goes stale. */
function alarmCase(rule: Rule): AlertCase {
  const name = `triad_alarm{rule="${rule}",subject="orders",op="read"}`;
  return { minutes: 0, faulty: { [name]: constant(1) }, harmless: { [name]: '1 stale' } };
}

export const alertCases: Readonly<Record<string, AlertCase>> = {
  TriadServiceUnavailable: alarmCase('service'),
  TriadTableUnavailable: alarmCase('table'),
  TriadCanaryFails: alarmCase('canary'),
  TriadClientsFail: alarmCase('clients'),
  TriadCanarySilent: alarmCase('silent'),
  TriadRegionFailing: alarmCase('region'),
  TriadReplicationLag: gaugeCase('triad_endpoint_replication_lag_seconds', 31, 29, 10),
  TriadNoCanary: {
    minutes: 15,
    faulty: { [canarySilentSeries]: absent },
    harmless: { [canarySilentSeries]: absent, triad_table_partitions: constant(0) },
  },
  TriadGroupsWithoutLeader: gaugeCase('triad_groups_serving', 7, 8, 1),
  TriadControlPlaneAway: {
    minutes: 5,
    faulty: { triad_nodes_up: absent },
    harmless: { triad_nodes_up: `_x4 ${constant(4)}` },
  },
  TriadNodeDown: gaugeCase('triad_nodes_up', 3, 4, 5),
  TriadMetadataDown: gaugeCase('triad_metadata_up{node="m1"}', 0, 1, 5),
  TriadMajorityInOneZone: gaugeCase('triad_group_majority_in_zone{group="1",zone="z3"}', 1, 0, 5),
  TriadNodeUnwell: gaugeCase('triad_nodes_degraded', 1, 0, 15),
  TriadDiskFilling: gaugeCase('triad_disk_free_bytes', 99, 101, 10),
  TriadDiskFull: gaugeCase('triad_replicas_read_only', 1, 0),
  TriadDamaged: gaugeCase('triad_groups_quarantined', 1, 0, 15),
  TriadCopiesDiffer: gaugeCase('triad_scrub_groups_differing', 1, 0),
  TriadScrubLate: gaugeCase('triad_scrub_oldest_age_seconds', 1.1 * daySeconds, daySeconds),
  TriadScrubLacks: gaugeCase('triad_scrub_groups_lacking', 1, 0, 120),
  TriadLogDamaged: gaugeCase('triad_log_files_damaged', 1, 0, 5),
  TriadDiskRots: {
    minutes: 1,
    faulty: { triad_log_damage_found_total: `0 ${constant(1)}` },
    harmless: { triad_log_damage_found_total: constant(1) },
  },
  TriadLogScrubLate: gaugeCase('triad_log_scrub_age_seconds', 1.1 * daySeconds, daySeconds),
  TriadArchiveFailing: gaugeCase('triad_archive_failing', 1, 0, 10),
  // A rate needs two samples, so the next two alerts fire a minute later than their rules specify.
  TriadRequestsFail: {
    minutes: 6,
    faulty: requestSeries(
      [988, 'change', 'ok', 1],
      [6, 'change', 'busy', 1],
      [6, 'change', 'unknown', 1],
    ),
    harmless: requestSeries(
      [691, 'change', 'ok', 1],
      [9, 'change', 'busy', 1],
      [100, 'change', 'failed', 1],
      [100, 'change', 'throttled', 1],
      [100, 'change', 'notLeader', 1],
    ),
  },
  TriadWritesSlow: {
    minutes: 11,
    faulty: requestSeries([989, 'change', 'ok', 1], [11, 'change', 'ok', 490]),
    harmless: requestSeries(
      [991, 'change', 'ok', 190],
      [9, 'change', 'ok', 900],
      [100, 'range', 'ok', 900],
    ),
  },
  TriadCertificateEnds: gaugeCase(
    'triad_certificate_left_seconds',
    29 * daySeconds,
    31 * daySeconds,
  ),
};
