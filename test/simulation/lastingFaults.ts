/**
 * Faults that outlast all others of a run. If every fault ended at once, one way to recover could
 * hide that another is broken. progress.ts states what must happen before such a fault ends.
 */
import { cutBoth } from './recoveryFaults.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

export interface Outage {
  /** What is unavailable: the id of a node, `archive` or `control`. */
  readonly of: string;
  readonly end: () => unknown;
}

type StartOutage = (region: SimulatedRegion, random: SeededRandom) => Outage;

const pickNode = (region: SimulatedRegion, random: SeededRandom): string =>
  random.chance(0.4) ? region.leader : random.pick(region.memberNodes);

export const lastingFaults = {
  nodeDown: (region, random) => {
    const machine = region.machine(pickNode(region, random));
    machine.isKeptDown = true;
    region.kill(machine.id);
    const end = (): void => {
      machine.isKeptDown = false;
      region.start(machine.id);
    };
    return { of: machine.id, end };
  },
  nodeCutOff: (region, random) => {
    const node = pickNode(region, random);
    const peers = [...region.hosts, 'control'].filter((host) => host !== node);
    return { of: node, end: cutBoth(region, node, peers) };
  },
  controlCutOff: (region) => ({ of: 'control', end: cutBoth(region, 'control', region.hosts) }),
  archiveFailing: ({ objects }) => {
    objects.isFailing = true;
    return { of: 'archive', end: () => (objects.isFailing = false) };
  },
  archiveHung: ({ objects }) => {
    objects.isSilent = true;
    return { of: 'archive', end: () => objects.resume() };
  },
} as const satisfies Record<string, StartOutage>;

export type LastingKind = keyof typeof lastingFaults;
export const lastingKinds = Object.keys(lastingFaults) as readonly LastingKind[];
