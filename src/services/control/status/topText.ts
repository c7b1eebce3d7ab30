/** Formats the consumption of tables as text, for `triad top` and `triad status`. */
import type { ConsumptionReport, Usage } from '../consumers.ts';

const nameLength = 32;
const columnLength = 12;
/**
 * The number of partitions shown for each table. The rest are no hotter than the last one shown.
 */
const partitionsShown = 4;

const formatRate = (number: number): string =>
  number.toLocaleString('en-US', { maximumFractionDigits: number < 10 ? 1 : 0 });

const formatRow = (name: string, cells: readonly string[]): string =>
  `${name.padEnd(nameLength)}${cells.map((cell) => cell.padStart(columnLength)).join('')}`;

const formatUsageRow = (name: string, { read, write, throttled }: Usage): string =>
  formatRow(name, [read, write, throttled].map(formatRate));

/** The number of tables that `triad status` shows. `triad top` lists them all. */
const busiestShown = 5;

/** The section for `triad status`, which is empty if nothing was consumed recently. */
export function busiestText({ tables }: ConsumptionReport): string {
  const busy = tables.filter(({ read, write, throttled }) => read + write + throttled > 0);
  if (busy.length === 0) return '';
  const rows = topText({ region: 'hottest tables', tables: busy.slice(0, busiestShown) });
  return `\n${rows.replaceAll(/^(?=.)/gm, '  ')}`;
}

export function topText({ region, tables }: ConsumptionReport): string {
  const header = formatRow(`${region}, per second`, ['reads', 'writes', 'throttled']);
  if (tables.length === 0) return `${header}\n  no table has received requests yet\n`;
  const rows = tables.flatMap(({ name, partitions, ...usage }) => {
    const hottest = partitions.slice(0, partitionsShown);
    const hiddenCount = partitions.length - hottest.length;
    return [
      formatUsageRow(name, usage),
      ...hottest.map((partition) => formatUsageRow(`  partition ${partition.group}`, partition)),
      ...(hiddenCount > 0 ? [`  … and ${hiddenCount} more`] : []),
    ];
  });
  return `${[header, ...rows].join('\n')}\n`;
}
