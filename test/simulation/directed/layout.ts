/** Where the replicas of a model run in a simulated region, and how long its ticks are. */
import type { RegionTimes } from '../simulatedRegion.ts';
import { hosts, spareNode, storageNodes } from '../simulatedRegion.ts';
import type { SpecConstants } from './specValues.ts';

/** Long enough that the steps between two ticks take a small part of it. */
export const directedLeaseMs = 600;
export const logNode = 'l1';
/** The least drift that a region needs, where the model has none. */
const driftShareMin = 0.01;

export interface Layout {
  /** By replica of the model. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly times: Partial<RegionTimes>;
  /** After `Lease + Drift` of these, every grant has expired. */
  readonly tickUs: number;
}

/**
 * The first members run on the storage nodes. A model with two leaves the third node without
 * messages, which a quorum of two tolerates. Returns the reason if the region is too small.
 */
export function layoutOf(constants: SpecConstants): Layout | string {
  const { Replica, First = Replica, Storage, Zone, Lease, Drift = 0 } = constants;
  const first = [...First].sort();
  const later = [...Replica].filter((name) => !First.has(name)).sort();
  const nodes = new Map(first.map((name, index): [string, string] => [name, storageNodes[index]!]));
  for (const name of later) {
    const [preferred, other] = Storage.has(name) ? [spareNode, logNode] : [logNode, spareNode];
    nodes.set(name, [...nodes.values()].includes(preferred) ? other : preferred);
  }
  if (first.length > storageNodes.length || new Set(nodes.values()).size < nodes.size) {
    return `the simulated region has no place for ${Replica.size} such replicas`;
  }
  // The storage nodes are always in three zones. Other models get a zone for each replica.
  const isSpread = new Set(first.map((name) => Zone?.[name])).size === first.length;
  const zoneOf = (node: string, own: string): string => {
    const name = later.find((each) => nodes.get(each) === node) ?? '';
    const shared = first.findIndex((each) => Zone?.[each] === Zone?.[name]);
    return !isSpread || shared < 0 ? own : `z${shared + 1}`;
  };
  const driftShare = Math.max(driftShareMin, Drift / Math.max(1, Lease));
  const times = {
    groups: 1,
    driftShare,
    rates: hosts.map(() => 1),
    logZone: zoneOf(logNode, 'z4'),
    spareZone: zoneOf(spareNode, 'z5'),
  };
  const grantUs = directedLeaseMs * (1 + driftShare) * 1_000;
  return { nodes, times, tickUs: grantUs / Math.max(1, Lease + Drift) + 1_000 };
}
