/**
 * The page's tables section. Each table has a row with a heat map of its partitions, which expands
 * to list them.
 */
import { partitionMax } from '../../admission/limits.ts';
import { tableWindows } from '../../availability/availability.ts';
import type { Figures } from '../../availability/availability.ts';
import { together } from '../../availability/counts.ts';
import type { Used } from '../consumers.ts';
import { sizeText } from '../storageStatus.ts';
import { amount, badge, bars, counted, share } from './figures.ts';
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

const loadOf = ({ read, write }: Used): number =>
  Math.max(read / partitionMax.read, write / partitionMax.write);

const hottest = (all: readonly PartitionRow[], max: number): readonly PartitionRow[] =>
  all
    .toSorted((a, b) => Number(b.leader === '') - Number(a.leader === '') || loadOf(b) - loadOf(a))
    .slice(0, max);

function shadeOf(partition: PartitionRow): string {
  if (partition.leader === '') return 'bad';
  if (partition.throttled > 0) return 'warn';
  return `heat${heatSteps.filter((step) => loadOf(partition) > step).length}`;
}

function heatMap({ partitions }: TableRow): Markup {
  const shown = hottest(partitions, cellsMax).toSorted((a, b) => a.from - b.from);
  const cells = shown.map((each) => {
    const [x, width] = [each.from, each.until - each.from].map((at) => (at * mapWidth).toFixed(1));
    const told = `partition ${each.group}: ${amount(each.read)} read and ${amount(each.write)} write units per second`;
    return markup`<rect class="${shadeOf(each)}" x="${x}" width="${width}" height="1"><title>${told}</title></rect>`;
  });
  return markup`<svg class="map" viewBox="0 0 ${mapWidth} 1" preserveAspectRatio="none" role="img" aria-label="${counted(partitions.length, 'partition')}">${cells}</svg>`;
}

const rate = (number: number, tone = ''): Markup =>
  markup`<span class="${number === 0 ? 'quiet' : tone}">${amount(number)}</span>`;

function partitionTable({ partitions }: TableRow): Markup {
  if (partitions.length === 0) return markup`<p>This table has no dedicated partitions.</p>`;
  const rows = hottest(partitions, partitionsShownMax).map(
    (each) => markup`<tr><td><i class="${shadeOf(each)}"></i>${each.group}</td>
<td>${each.leader || markup`<span class="bad">none</span>`}</td><td>${amount(100 * (each.until - each.from))} %</td>
<td>${rate(each.read)}</td><td>${rate(each.write)}</td><td>${rate(each.throttled, 'warn')}</td></tr>`,
  );
  const more = partitions.length - rows.length;
  return markup`<table><thead><tr><th>Partition</th><th>Leader</th><th>Keys</th><th>Read</th><th>Write</th><th>Throttled</th></tr></thead>
<tbody>${rows}</tbody></table>${more > 0 && markup`<p>… and ${amount(more)} more with equal or lower load</p>`}`;
}

function history(figures: Figures | undefined, nowMs: number): Markup {
  const all = figures?.windows ?? Array<null>(tableWindows).fill(null);
  return bars({ windows: all.map((counts) => (counts ? together(counts) : undefined)), nowMs });
}

function clientsLine({ clients }: TableRow, nowMs: number): Markup | undefined {
  if (clients === undefined) return undefined;
  const { read, write } = clients.lately;
  return markup`<p class="clients"><span>Clients report success for ${share(read)} of reads and ${share(write)} of writes</span>${history(clients, nowMs)}</p>`;
}

function badges({ isAlarmed, status, splits }: TableRow): Markup {
  return markup`${isAlarmed && badge('bad', 'alarm')}${splits > 0 && badge('busy', `${splits} splitting`)}${status !== 'ACTIVE' && badge('quiet', status.toLowerCase())}`;
}

const size = ({ bytes }: TableRow): Markup =>
  bytes === undefined ? markup`<span class="quiet">–</span>` : markup`${sizeText(bytes)}`;

const cell = (label: string, value: Markup): Markup =>
  markup`<span class="cell" data-label="${label}">${value}</span>`;

function tableItem(row: TableRow, nowMs: number): Markup {
  const { table, served } = row;
  return markup`<details class="table" data-key="table ${table}" data-name="${table}"><summary class="line">
<span class="name"><b title="${table}">${table}</b>${badges(row)}</span>${heatMap(row)}
${cell('on disk', size(row))}${cell('read units', rate(row.read))}${cell('write units', rate(row.write))}${cell('throttled', rate(row.throttled, 'warn'))}
${cell('reads OK', share(served?.lately.read))}${cell('writes OK', share(served?.lately.write))}${history(served, nowMs)}
</summary><div class="inside">${partitionTable(row)}${clientsLine(row, nowMs)}</div></details>`;
}

const head = markup`<div class="line head" aria-hidden="true"><span>Table</span><span>Partitions by key range</span>
<span class="cell" title="Approximate size of one copy">On disk</span><span class="cell">Read units</span><span class="cell">Write units</span><span class="cell">Throttled</span>
<span class="cell">Reads OK</span><span class="cell">Writes OK</span><span>Last 2 hours</span></div>`;

const legend = markup`<p class="legend"><span>idle ${heatSteps.map((_, i) => markup`<i class="heat${i + 1}"></i>`)}at its limit</span><span><i class="warn"></i>throttled</span><span><i class="bad"></i>no leader</span></p>`;

const empty = markup`<div class="card empty"><b>No tables yet</b>
<p>Create one with any DynamoDB client, at the endpoint of <code>triad dev --port 8000</code> or <code>triad endpoint</code>.</p></div>`;

export function tablesSection(overview: Overview): Markup {
  const rows = tableRows(overview);
  if (rows.length === 0)
    return markup`<section id="tables"><header><h2>Tables</h2></header>${empty}</section>`;
  const items = rows
    .slice(0, tablesShownMax)
    .map((row) => tableItem(row, overview.availability.nowMs));
  const more = rows.length - items.length;
  const note =
    overview.uses === undefined
      ? 'consumption data is unavailable'
      : 'consumed capacity and throttled requests per second';
  return markup`<section id="tables"><header><h2>Tables</h2><p>${note}</p>${legend}
<input type="search" placeholder="Find a table" aria-label="Find a table"></header>
<div class="card tables">${head}${items}<p class="last" id="none" hidden>No matching tables.</p>
${more > 0 && markup`<p class="last">… and ${amount(more)} less busy tables: <code>triad status --json</code> lists all</p>`}</div></section>`;
}
