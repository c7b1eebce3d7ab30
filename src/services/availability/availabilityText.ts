/** Formats alarms and availability for `triad status`. */
import type { AvailabilityStatus, Figures } from './availability.ts';
import { worstOf } from './availability.ts';
import { silentMs } from './alarms.ts';
import { availabilityOf, kinds, percent, together } from './counts.ts';
import type { Count } from './counts.ts';

const shownMax = 20;
const width = 10;

export function span(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1_000));
  if (seconds < 60) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3_600)} h`;
}

const shortened = (lines: readonly string[], what: string): readonly string[] =>
  lines.length > shownMax
    ? [...lines.slice(0, shownMax), `  … and ${lines.length - shownMax} more ${what}`]
    : lines;

export function alarmLines({ alarms, nowMs }: AvailabilityStatus): readonly string[] {
  const lines = alarms.map(({ text, sinceMs }) => `  ALARM for ${span(nowMs - sinceMs)}: ${text}`);
  return lines.length === 0 ? [] : [...shortened(lines, 'alarms'), ''];
}

const shown = (count: Count): string =>
  count.requests === 0 ? '-' : percent(availabilityOf(count));

const row = (cells: readonly string[], about: string): string =>
  `  ${cells.map((cell) => cell.padEnd(width)).join('')}${about}`;

const rowOf = (figures: Figures | undefined, about: string): readonly string[] =>
  figures === undefined
    ? []
    : [
        row(
          kinds.map((kind) => shown(figures.lately[kind])),
          about,
        ),
      ];

/** The availability table. It lists only those tables that had failures. */
export function availabilityLines(status: AvailabilityStatus): readonly string[] {
  const { service, tables, canaries } = status;
  const ofCanaries = canaries.flatMap((canary) => {
    const isSilent = canary.silentMs > silentMs;
    const why = together(canary.lately).failed > 0 ? `; last failure: ${canary.why}` : '';
    const more = isSilent ? `; silent for ${span(canary.silentMs)}` : why;
    return rowOf(canary, `the canary in ${canary.zone}${more}`);
  });
  const ofTables = tables
    .filter((seen) => worstOf(seen) < 1)
    .flatMap(({ table, served, clients }) => [
      ...rowOf(served, `the table ${table}`),
      ...rowOf(clients, `the table ${table}, as its clients report`),
    ]);
  const lines = [
    ...rowOf(service.served, 'the service'),
    ...rowOf(service.clients, 'the service, as clients report'),
    ...ofCanaries,
    ...shortened(ofTables, 'lines'),
  ];
  const head = row(['reads', 'writes'], 'availability in the last 5 min');
  return lines.length === 0 ? [] : ['', head, ...lines];
}
