/**
 * The page's availability section: one timeline each for the endpoints, the canaries and the
 * clients.
 */
import { serviceWindows } from '../../availability/availability.ts';
import type { AvailabilityStatus, Figures } from '../../availability/availability.ts';
import { availabilityMin } from '../../availability/alarms.ts';
import { percent, together } from '../../availability/counts.ts';
import type { Count, Counts } from '../../availability/counts.ts';
import { windowMs } from '../../availability/series.ts';
import { bars, share, timeOf } from './figures.ts';
import { markup } from './markup.ts';
import type { Markup } from './markup.ts';
import { alarmItem } from './summarySection.ts';

/**
 * The possible numbers of windows to show. The page uses the smallest one that covers all the data.
 */
const lengths = [24, 72, 144, serviceWindows];
const windowsAnHour = 3_600_000 / windowMs;
const ticks = 4;

interface Lane {
  readonly name: string;
  readonly by: string;
  readonly figures: Figures | undefined;
  readonly countOf: (counts: Counts) => Count;
  readonly isScaled?: boolean;
}

function lanesOf({ service, canaries }: AvailabilityStatus): readonly Lane[] {
  const served = { by: 'at the endpoints', figures: service.served, isScaled: true };
  const clients = { name: 'Clients', by: 'client-reported', figures: service.clients };
  return [
    { ...served, name: 'Reads', countOf: ({ read }) => read },
    { ...served, name: 'Writes', countOf: ({ write }) => write },
    ...(service.clients === undefined ? [] : [{ ...clients, countOf: together }]),
    ...canaries.map((figures) => ({
      name: 'Canary',
      by: figures.zone,
      figures,
      countOf: together,
    })),
  ];
}

function reachOf({ figures }: Lane): number {
  const first = figures?.windows?.findIndex((counts) => counts !== null) ?? -1;
  return first < 0 ? 0 : figures!.windows!.length - first;
}

function laneRow(lane: Lane, o: { readonly length: number; readonly nowMs: number }): Markup {
  const { name, by, figures, countOf, isScaled = false } = lane;
  const all = figures?.windows?.slice(-o.length) ?? Array<null>(o.length).fill(null);
  const windows = all.map((counts) => (counts === null ? undefined : countOf(counts)));
  return markup`<div class="lane"><span class="name">${name} <small>${by}</small></span>
${bars({ windows, nowMs: o.nowMs, isScaled })}${share(figures && countOf(figures.lately))}</div>`;
}

function axis(length: number, nowMs: number): Markup {
  const endMs = (Math.floor(nowMs / windowMs) + 1) * windowMs;
  const times = Array.from({ length: ticks }, (_, i) =>
    timeOf(endMs - length * windowMs * (1 - i / ticks)),
  );
  return markup`<div class="lane axis"><span></span><div>${times.map((time) => markup`<span>${time}</span>`)}</div><span>last 5 min</span></div>`;
}

export function availabilitySection(status: AvailabilityStatus): Markup {
  const { nowMs, ended } = status;
  const lanes = lanesOf(status);
  const reach = Math.max(...lanes.map(reachOf));
  const length = lengths.find((each) => each >= reach) ?? serviceWindows;
  const past =
    ended.length > 0 &&
    markup`<details data-key="ended"><summary>Cleared alarms (${ended.length})</summary>
<ul class="told quiet">${ended.map((alarm) => alarmItem(alarm, nowMs))}</ul></details>`;
  return markup`<section id="availability">
<header><h2>Availability</h2><p>${length / windowsAnHour} hours in 5-minute windows, UTC</p>
<p class="legend"><span><i class="good"></i>no failures</span><span><i class="warn"></i>some failures</span><span><i class="bad"></i>below ${percent(availabilityMin)}</span></p></header>
<div class="card lanes">${lanes.map((lane) => laneRow(lane, { length, nowMs }))}${axis(length, nowMs)}</div>${past}
</section>`;
}
