/** Plots how a partition saves unused capacity, and how spikes consume it. */
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';
import { equalShare, SimulatedTable, sumTraffic } from './simulatedTable.ts';

const units = 100;
const minutes = 40;
/** Low demand, with a spike every ten minutes. The third spike outlasts the burst capacity. */
const demandAt = (minute: number): number => {
  const isSpike = minute % 10 < (minute >= 20 && minute < 30 ? 3 : 1.2);
  return isSpike ? 350 : 40;
};
const secondsPerMinute = 60;
const sampleSeconds = 10;

export async function burstsChart(): Promise<Figure> {
  const table = new SimulatedTable({
    units,
    isOnDemand: false,
    admission: equalShare(units, 1),
    batchesPerSecond: 10,
  });
  const demanded: [number, number][] = [];
  const served: [number, number][] = [];
  const burstCapacity: [number, number][] = [];
  let throttled = 0;
  for (let second = 0; second < minutes * secondsPerMinute; second += 1) {
    const minute = second / secondsPerMinute;
    const demand = demandAt(minute + 5);
    const sum = sumTraffic(await table.runSecond([demand]));
    throttled += sum.throttled;
    if (second % sampleSeconds > 0) continue;
    demanded.push([minute, demand]);
    served.push([minute, sum.served]);
    burstCapacity.push([minute, table.burstCapacity(0) / units]);
  }
  const ticks = [0, 10, 20, 30, 40];
  const chart: Chart = {
    title: 'Spikes on a partition of 100 writes per second',
    label: 'time, minutes',
    ticks,
    panels: [
      {
        label: 'writes per second',
        top: 400,
        ticks: [0, 100, 200, 300, 400],
        series: [
          { name: 'requested', style: 'plain', points: demanded },
          { name: 'served', style: 'good', points: served },
        ],
      },
      {
        label: 'reserve, seconds',
        top: 300,
        ticks: [0, 100, 200, 300],
        height: 130,
        series: [{ name: 'burst capacity', style: 'other', points: burstCapacity }],
      },
    ],
  };
  const rounded = 100 * Math.round(throttled / 100);
  return { chart, facts: [`${rounded.toLocaleString('en-US')} writes`] };
}
