/**
 * The zones section of the operators' page: a card for each zone, with its nodes and its canary (a
 * synthetic client). A canary's `lately` holds its request counts of the last five minutes.
 */
import { canarySilenceMaxMs } from '../../availability/alarms.ts';
import type { CanaryStatus } from '../../availability/availability.ts';
import { formatDuration } from '../../availability/availabilityText.ts';
import { sumKinds } from '../../availability/counts.ts';
import { stateText } from '../status/regionStatus.ts';
import { diskText } from '../status/storageStatus.ts';
import { formatNumber, badge, formatCount, formatAvailability, toneOf } from './figures.ts';
import { markup } from './markup.ts';
import type { Markup } from './markup.ts';
import type { Overview } from './overview.ts';

type Node = Overview['nodes'][number];

function nodeRow(status: Node, replicasMax: number): Markup {
  const { node, up, mode, replicas: replicaCount, leads: leaderCount, reasons, disk } = status;
  const isHealthy = mode === 'up' && reasons.length === 0;
  const tone = !up ? 'bad' : isHealthy ? 'good' : 'warn';
  const load = `leads ${formatNumber(leaderCount)} of ${formatCount(replicaCount, 'group')}`;
  const state = mode === 'up' ? '' : `${stateText[mode]}, `;
  const text = !up ? 'down' : state + (replicaCount === 0 ? 'no replicas' : load);
  return markup`<li><i class="dot ${tone}"></i><b>${node}</b><span class="${!up && 'bad'}">${text}</span>
<svg viewBox="0 0 ${replicasMax} 1" preserveAspectRatio="none" aria-hidden="true"><rect class="replica-count" width="${replicaCount}" height="1"/><rect class="leader-count" width="${leaderCount}" height="1"/></svg>
${disk !== undefined && markup`<span class="disk">disk ${diskText(disk)}</span>`}</li>`;
}

function canaryBadge(canary: CanaryStatus | undefined): Markup {
  if (canary === undefined) return badge('quiet', 'no canary');
  if (canary.silentMs > canarySilenceMaxMs)
    return badge('bad', `canary silent for ${formatDuration(canary.silentMs)}`);
  const count = sumKinds(canary.lately);
  return badge(
    toneOf(count),
    count.requests === 0 ? 'waiting for canary' : `canary ${formatAvailability(count)}`,
  );
}

export function zonesSection({ nodes, metadata = [], availability }: Overview): Markup {
  const replicasMax = Math.max(1, ...nodes.map(({ replicas: replicaCount }) => replicaCount));
  const cards = [...new Set(nodes.map(({ zone }) => zone))].sort().map((zone) => {
    const canary = availability.canaries.find((each) => each.zone === zone);
    const hasFailed = canary !== undefined && sumKinds(canary.lately).failed > 0;
    const rows = nodes
      .filter((node) => node.zone === zone)
      .map((node) => nodeRow(node, replicasMax));
    return markup`<div class="card zone"><header><h3>${zone}</h3>${canaryBadge(canary)}</header><ul>${rows}</ul>
${hasFailed && markup`<p class="canary-failure">Last canary failure: ${canary.why}</p>`}</div>`;
  });
  const upCount = metadata.filter((instance) => instance.up).length;
  const instances = `metadata service: ${upCount} of ${metadata.length} up`;
  return markup`<section id="zones"><header><h2>Zones</h2><p>${metadata.length > 0 && instances}</p></header>
<div class="zones">${cards}</div></section>`;
}
