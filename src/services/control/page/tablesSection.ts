/**
 * The tables section of the operators' page. Each table has a row with a heat map of its
 * partitions, and the row expands to list them. In the availability figures, `lately` holds the
 * counts of the last five minutes.
 */
import { partitionMax } from '../../admission/limits.ts';
import { tableWindows } from '../../availability/availability.ts';
import type { AvailabilityStats } from '../../availability/availability.ts';
import { sumKinds } from '../../availability/counts.ts';
import type { Usage } from '../consumers.ts';
import { sizeText } from '../status/storageStatus.ts';
import { formatNumber, badge, barChart, formatCount, availabilityLabel } from './figures.ts';
import { markup } from './markup.ts';
import type { Markup } from './markup.ts';
import type { Overview } from './overview.ts';
import { tableRows } from './tableRows.ts';
import type { PartitionRow, TableRow } from './tableRows.ts';

const tablesShownMax = 300;
const partitionsShownMax = 8;
/** The maximum number of cells in a heat map. A table with more partitions shows the hottest. */
const cellsMax = 128;
const mapWidth = 1_000;
/** Fractions of a partition's maximum throughput. Each one that the load exceeds adds one shade. */
const heatSteps = [0, 0.02, 0.1, 0.3, 0.7];

const loadOf = ({ read, write }: Usage): number =>
  Math.max(read / partitionMax.read, write / partitionMax.write);

const hottest = (entries: readonly PartitionRow[], max: number): readonly PartitionRow[] =>
  entries
    .toSorted((a, b) => Number(b.leader === '') - Number(a.leader === '') || loadOf(b) - loadOf(a))
    .slice(0, max);

function shadeOf(partition: PartitionRow): string {
  if (partition.leader === '') return 'bad';
  if (partition.throttled > 0) return 'warn';
  return `heat${heatSteps.filter((step) => loadOf(partition) > step).length}`;
}

function heatMap({ partitions }: TableRow): Markup {
  const shown = hottest(partitions, cellsMax).toSorted((a, b) => a.from - b.from);
  const cells = shown.map((partition) => {
    const [x, width] = [partition.from, partition.until - partition.from].map((fraction) =>
      (fraction * mapWidth).toFixed(1),
    );
    const tooltip = `partition ${partition.group}: ${formatNumber(partition.read)} read and ${formatNumber(partition.write)} write units per second`;
    return markup`<rect class="${shadeOf(partition)}" x="${x}" width="${width}" height="1"><title>${tooltip}</title></rect>`;
  });
  return markup`<svg class="heat-map" viewBox="0 0 ${mapWidth} 1" preserveAspectRatio="none" role="img" aria-label="${formatCount(partitions.length, 'partition')}">${cells}</svg>`;
}

const rateLabel = (number: number, tone = ''): Markup =>
  markup`<span class="${number === 0 ? 'quiet' : tone}">${formatNumber(number)}</span>`;

function partitionTable({ partitions }: TableRow): Markup {
  if (partitions.length === 0) return markup`<p>This table has no dedicated partitions.</p>`;
  const rows = hottest(partitions, partitionsShownMax).map(
    (partition) => markup`<tr><td><i class="${shadeOf(partition)}"></i>${partition.group}</td>
<td>${partition.leader || markup`<span class="bad">none</span>`}</td><td>${formatNumber(100 * (partition.until - partition.from))} %</td>
<td>${rateLabel(partition.read)}</td><td>${rateLabel(partition.write)}</td><td>${rateLabel(partition.throttled, 'warn')}</td></tr>`,
  );
  const hiddenCount = partitions.length - rows.length;
  return markup`<table><thead><tr><th>Partition</th><th>Leader</th><th>Keys</th><th>Read</th><th>Write</th><th>Throttled</th></tr></thead>
<tbody>${rows}</tbody></table>${hiddenCount > 0 && markup`<p>… and ${formatNumber(hiddenCount)} more with equal or lower load</p>`}`;
}

function historyChart(stats: AvailabilityStats | undefined, nowMs: number): Markup {
  const entries = stats?.windows ?? Array<null>(tableWindows).fill(null);
  return barChart({
    windows: entries.map((counts) => (counts ? sumKinds(counts) : undefined)),
    nowMs,
  });
}

function clientsLine({ clients }: TableRow, nowMs: number): Markup | undefined {
  if (clients === undefined) return undefined;
  const { read, write } = clients.lately;
  return markup`<p class="clients"><span>Clients report success for ${availabilityLabel(read)} of reads and ${availabilityLabel(write)} of writes</span>${historyChart(clients, nowMs)}</p>`;
}

function badges({ isAlarmed, status, splits }: TableRow): Markup {
  return markup`${isAlarmed && badge('bad', 'alarm')}${splits > 0 && badge('busy', `${splits} splitting`)}${status !== 'ACTIVE' && badge('quiet', status.toLowerCase())}`;
}

const sizeLabel = ({ bytes }: TableRow): Markup =>
  bytes === undefined ? markup`<span class="quiet">–</span>` : markup`${sizeText(bytes)}`;

const cell = (label: string, value: Markup): Markup =>
  markup`<span class="cell" data-label="${label}">${value}</span>`;

function tableItem(row: TableRow, nowMs: number): Markup {
  const { table, served: endpointStats } = row;
  return markup`<details class="table" data-key="table ${table}" data-name="${table}"><summary class="table-row">
<span class="name"><b title="${table}">${table}</b>${badges(row)}</span>${heatMap(row)}
${cell('on disk', sizeLabel(row))}${cell('read units', rateLabel(row.read))}${cell('write units', rateLabel(row.write))}${cell('throttled', rateLabel(row.throttled, 'warn'))}
${cell('reads OK', availabilityLabel(endpointStats?.lately.read))}${cell('writes OK', availabilityLabel(endpointStats?.lately.write))}${historyChart(endpointStats, nowMs)}
</summary><div class="table-details">${partitionTable(row)}${clientsLine(row, nowMs)}</div></details>`;
}

const headerRow = markup`<div class="table-row column-headings" aria-hidden="true"><span>Table</span><span>Partitions by key range</span>
<span class="cell" title="Approximate size of one copy">On disk</span><span class="cell">Read units</span><span class="cell">Write units</span><span class="cell">Throttled</span>
<span class="cell">Reads OK</span><span class="cell">Writes OK</span><span>Last 2 hours</span></div>`;

const legend = markup`<p class="legend"><span>idle ${heatSteps.map((_, i) => markup`<i class="heat${i + 1}"></i>`)}at its limit</span><span><i class="warn"></i>throttled</span><span><i class="bad"></i>no leader</span></p>`;

const emptyState = markup`<div class="card empty"><b>No tables yet</b>
<p>Create one with any DynamoDB client, at the endpoint of <code>triad dev --port 8000</code> or <code>triad endpoint</code>.</p></div>`;

export function tablesSection(overview: Overview): Markup {
  const rows = tableRows(overview);
  if (rows.length === 0)
    return markup`<section id="tables"><header><h2>Tables</h2></header>${emptyState}</section>`;
  const items = rows
    .slice(0, tablesShownMax)
    .map((row) => tableItem(row, overview.availability.nowMs));
  const hiddenCount = rows.length - items.length;
  const note =
    overview.uses === undefined
      ? 'consumption data is unavailable'
      : 'consumed capacity and throttled requests per second';
  return markup`<section id="tables"><header><h2>Tables</h2><p>${note}</p>${legend}
<input type="search" placeholder="Find a table" aria-label="Find a table"></header>
<div class="card tables">${headerRow}${items}<p class="list-footer" id="none" hidden>No matching tables.</p>
${hiddenCount > 0 && markup`<p class="list-footer">… and ${formatNumber(hiddenCount)} less busy tables: <code>triad status --json</code> lists all</p>`}</div></section>`;
}
