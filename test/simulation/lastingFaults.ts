/**
 * Faults that outlast all others of a run. If every fault ended at once, one way to recover could
 * hide that another is broken. obligations.ts states what must happen before such a fault ends.
 */
import type { Direction, LastingFault } from './outage.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

type StartFault = (region: SimulatedRegion, node: string, random: SeededRandom) => LastingFault;

export function cutDirections(
  { network }: SimulatedRegion,
  description: string,
  cuts: readonly Direction[],
): LastingFault {
  const healFunctions = cuts.map(([from, to]) => network.cut(from, to));
  return { description, cuts, end: () => healFunctions.forEach((heal) => heal()) };
}

function cutOff(region: SimulatedRegion, host: string, remotes: readonly string[]): LastingFault {
  const others = remotes.filter((remote) => remote !== host);
  const cuts = others.flatMap((other): Direction[] => [
    [host, other],
    [other, host],
  ]);
  return cutDirections(region, `${host} is cut off from ${others.join(', ')}`, cuts);
}

/** Only the links of a leader carry the log, so one end of a bad link is the first group's leader. */
function otherEnd(
  { leader, memberNodes }: SimulatedRegion,
  node: string,
  random: SeededRandom,
): string {
  return node === leader ? random.pick(memberNodes.filter((other) => other !== node)) : leader;
}

const plainFaults = {
  nodeDown: (region, node) => {
    const machine = region.machine(node);
    machine.isKeptDown = true;
    region.kill(node);
    const end = (): void => {
      machine.isKeptDown = false;
      region.start(node);
    };
    return { description: `${node} is down`, down: node, end };
  },
  nodeCutOff: (region, node) => cutOff(region, node, [...region.hosts, 'control']),
  controlCutOff: (region) => cutOff(region, 'control', region.hosts),
  archiveFailing: ({ objects }) => {
    objects.isFailing = true;
    const end = (): void => void (objects.isFailing = false);
    return { description: 'the archive fails', down: 'archive', end };
  },
  archiveHung: ({ objects }) => {
    objects.isSilent = true;
    return { description: 'the archive hangs', down: 'archive', end: () => objects.resume() };
  },
} as const satisfies Record<string, StartFault>;

export const asGray = (fault: LastingFault): LastingFault => ({ ...fault, isGray: true });

/** Faults under which a node's peers and the control plane disagree about its health. */
const grayFaults = {
  linkCut: (region, node, random) => asGray(cutOff(region, node, [otherEnd(region, node, random)])),
  oneWayCut: (region, node, random) => {
    const other = otherEnd(region, node, random);
    return asGray(cutDirections(region, `${node} cannot send to ${other}`, [[node, other]]));
  },
  cutFromPeers: (region, node) => asGray(cutOff(region, node, region.hosts)),
  cutFromControl: (region, node) => asGray(cutOff(region, node, ['control'])),
  diskHung: (region, node) => {
    const { state } = region.machine(node);
    state.isHung = true;
    const end = (): void => void (state.isHung = false);
    return asGray({ description: `the disk of ${node} hangs`, hung: node, end });
  },
} as const satisfies Record<string, StartFault>;

export const lastingFaults = { ...plainFaults, ...grayFaults };

export type LastingKind = keyof typeof lastingFaults;
export const plainKinds = Object.keys(plainFaults) as readonly LastingKind[];
export const grayKinds = Object.keys(grayFaults) as readonly LastingKind[];
