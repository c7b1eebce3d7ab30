/**
 * The page's top section: the overall health, any alarms and warnings, and the region's key
 * figures.
 */
import { grayFailureLines } from '../status/grayFailures.ts';
import type { Alarm } from '../../availability/alarms.ts';
import { formatDuration } from '../../availability/availabilityText.ts';
import { formatPercent } from '../../availability/counts.ts';
import type { Kind } from '../../availability/counts.ts';
import { certificateExpiryWarning } from '../../region/certificateHealth.ts';
import { sumUsage } from '../consumers.ts';
import {
  archiveText,
  isArchiveLate,
  lagText,
  sizeText,
  usedPercent,
} from '../status/storageStatus.ts';
import { formatNumber, formatCount, availabilityLabel, formatTime } from './figures.ts';
import type { Tone } from './figures.ts';
import { markup } from './markup.ts';
import type { Markup } from './markup.ts';
import type { Overview } from './overview.ts';

const shownMax = 8;

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Returns warnings about problems that clients may not have noticed yet. */
function noticesOf(overview: Overview): readonly string[] {
  const { nodes, groups, metadata = [], scrub, archive, certificateLeftMs } = overview;
  const leaderless = groups.filter(({ leader }) => leader === '').length;
  // A log replica stores no items, and usually substitutes for a lost storage replica.
  const underReplicated = groups.filter(({ members }) =>
    members.some(({ role }) => role === 'log'),
  ).length;
  const expiryWarning = certificateExpiryWarning(certificateLeftMs);
  return [
    leaderless > 0 && `${formatCount(leaderless, 'group')} without a leader`,
    ...(scrub?.findings ?? []).map(({ group }) => `Replicas of group ${group} differ`),
    ...[...nodes, ...metadata].map(({ node, up }) => !up && `${node} does not answer`),
    underReplicated > 0 &&
      `A replica of ${formatCount(underReplicated, 'group')} is missing: do not wipe any node until it is rebuilt`,
    ...grayFailureLines(overview),
    ...(overview.zoneWarnings ?? []).map(capitalize),
    ...nodes.flatMap(({ node, reasons }) => reasons.map((reason) => `${node}: ${reason}`)),
    archive !== undefined &&
      isArchiveLate(archive) &&
      `The archive is behind: ${archiveText(archive)}`,
    expiryWarning !== undefined && `The control plane: ${expiryWarning}`,
  ].filter((notice) => notice !== false);
}

export function verdictOf(overview: Overview): { readonly tone: Tone; readonly text: string } {
  const { alarms } = overview.availability;
  if (alarms.length > 0) return { tone: 'bad', text: formatCount(alarms.length, 'alarm') };
  if (noticesOf(overview).length > 0) return { tone: 'warn', text: 'Degraded, no alarms' };
  return { tone: 'good', text: 'Healthy' };
}

function noticeList(tone: Tone, items: readonly Markup[]): Markup {
  const hiddenCount = items.length - shownMax;
  const overflowItem = hiddenCount > 0 && markup`<li>… and ${formatNumber(hiddenCount)} more</li>`;
  return markup`<ul class="notices ${tone}">${items.slice(0, shownMax)}${overflowItem}</ul>`;
}

export function alarmItem({ rule, text, sinceMs, untilMs }: Alarm, nowMs: number): Markup {
  const when = `${formatTime(sinceMs)} UTC, for ${formatDuration((untilMs ?? nowMs) - sinceMs)}`;
  return markup`<li><b>${rule}</b><span>${capitalize(text)}</span><time>${when}</time></li>`;
}

const tile = (name: string, value: Markup | string, note: string): Markup =>
  markup`<div class="tile"><dt>${name}</dt><dd>${value}</dd><dd class="note">${note}</dd></div>`;

function diskTile({ nodes }: Overview): Markup {
  const [fullest] = nodes
    .flatMap(({ node, disk }) => (disk === undefined ? [] : { node, disk }))
    .sort((a, b) => usedPercent(b.disk) - usedPercent(a.disk));
  if (fullest === undefined) return tile('Fullest disk', '–', 'not reported');
  const { node, disk } = fullest;
  return tile(
    'Fullest disk',
    `${usedPercent(disk)} %`,
    `${sizeText(disk.freeBytes)} free on ${node}`,
  );
}

function archiveTile({ archive }: Overview): Markup {
  if (archive === undefined) return tile('Archive lag', '–', 'no archive');
  const { throughMs } = archive;
  if (throughMs === undefined) return tile('Archive lag', '–', 'not confirmed yet');
  const lag = markup`<span class="${isArchiveLate(archive) && 'warn'}">${lagText(archive)}</span>`;
  return tile('Archive lag', lag, `complete through ${formatTime(throughMs)} UTC`);
}

function tiles(overview: Overview): Markup {
  const { availability, uses: usages, tables = [] } = overview;
  const { served: endpointStats } = availability.service;
  // `lately` holds the counts of the last five minutes.
  const availabilityTile = (name: string, kind: Kind): Markup => {
    const note = endpointStats
      ? `${formatPercent(endpointStats.mean[kind])} on average`
      : 'no requests yet';
    return tile(name, availabilityLabel(endpointStats?.lately[kind]), note);
  };
  const { read, write, throttled } = sumUsage(usages ?? []);
  const rate = (number: number): string => (usages === undefined ? '–' : formatNumber(number));
  const partitions = tables.reduce((sum, table) => sum + table.partitions.length, 0);
  const splits = tables.reduce((sum, table) => sum + table.splits, 0);
  return markup`<dl class="tiles">
${availabilityTile('Read availability', 'read')}
${availabilityTile('Write availability', 'write')}
${tile('Read units', rate(read), 'per second')}
${tile('Write units', rate(write), 'per second')}
${tile('Throttled', markup`<span class="${throttled > 0 && 'warn'}">${rate(throttled)}</span>`, 'requests per second')}
${tile('Partitions', formatNumber(partitions), splits > 0 ? `${formatNumber(splits)} splitting` : 'none splitting')}
${diskTile(overview)}
${archiveTile(overview)}
</dl>`;
}

export function summarySection(overview: Overview): Markup {
  const { nodes, groups, tables = [], availability } = overview;
  const { tone, text } = verdictOf(overview);
  const summaryPhrases = [
    `${nodes.filter(({ up }) => up).length} of ${formatCount(nodes.length, 'node')} up`,
    `${formatNumber(groups.filter(({ leader }) => leader !== '').length)} of ` +
      `${formatCount(groups.length, 'group')} with a leader`,
    formatCount(tables.length, 'table'),
  ];
  const alarms = availability.alarms.map((alarm) => alarmItem(alarm, availability.nowMs));
  const notices = noticesOf(overview).map((notice) => markup`<li><span>${notice}</span></li>`);
  return markup`<section id="summary">
<h1><i class="dot ${tone}"></i>${text}</h1><p class="region-summary">${summaryPhrases.join(' · ')}</p>
${noticeList('bad', alarms)}${noticeList('warn', notices)}${tiles(overview)}
</section>`;
}
