/** What tables consume, as it is shown to a person. */
import type { ConsumersPage, Used } from './consumers.ts';

const nameLength = 32;
const columnLength = 12;
/** Of one table; the others are hardly warmer than the last. */
const partitionsShown = 4;

const shown = (number: number): string =>
  number.toLocaleString('en-US', { maximumFractionDigits: number < 10 ? 1 : 0 });

const row = (name: string, cells: readonly string[]): string =>
  `${name.padEnd(nameLength)}${cells.map((cell) => cell.padStart(columnLength)).join('')}`;

const usedRow = (name: string, { read, write, throttled }: Used): string =>
  row(name, [read, write, throttled].map(shown));

/** Of a region that has more of them `triad top` tells. */
const busiestShown = 5;

/** For `triad status`; nothing where nothing was consumed lately. */
export function busiestText({ tables }: ConsumersPage): string {
  const busy = tables.filter(({ read, write, throttled }) => read + write + throttled > 0);
  if (busy.length === 0) return '';
  const rows = topText({ region: 'hottest tables', tables: busy.slice(0, busiestShown) });
  return `\n${rows.replaceAll(/^(?=.)/gm, '  ')}`;
}

export function topText({ region, tables }: ConsumersPage): string {
  const header = row(`${region}, per second`, ['reads', 'writes', 'throttled']);
  if (tables.length === 0) return `${header}\n  no table has received requests yet\n`;
  const rows = tables.flatMap(({ name, partitions, ...used }) => {
    const some = partitions.slice(0, partitionsShown);
    const more = partitions.length - some.length;
    return [
      usedRow(name, used),
      ...some.map((each) => usedRow(`  partition ${each.group}`, each)),
      ...(more > 0 ? [`  … and ${more} more`] : []),
    ];
  });
  return `${[header, ...rows].join('\n')}\n`;
}
