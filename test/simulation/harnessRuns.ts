/** The runs of the simulator that `bisim verify` makes. The specs judge every step of every replica. */
import type { HarnessRun, ModelBehaviour } from 'bisim';
import { largeBatch } from './heldSteps.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { storm } from './storm.ts';
import type { StormOptions } from './stormOptions.ts';

type Variant = Omit<StormOptions, 'seed'>;

/** Consecutive seeds take these in turn. */
const variants: readonly Variant[] = [
  { briefUs: 8_000_000, clients: 4 },
  { briefUs: 4_000_000, clients: 1, tables: true },
  // A few such values exceed every limit on the size of a message, a batch or a piece of a copy.
  { briefUs: 4_000_000, clients: 2, valueBytes: 300_000 },
  { briefUs: 1_000_000, clients: 3, aimed: true },
  { briefUs: 4_000_000, clients: 1, transactions: true },
  { briefUs: 4_000_000, clients: 4, splits: true },
  // Long faults, then damage to the items and, for one seed in three, a drill.
  { clients: 3 },
];

async function run(options: StormOptions): Promise<HarnessRun> {
  const { failure, deviation, held, history, happened, leaders, changes } = await storm({
    ...options,
    held: true,
  });
  const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
  const taken = (action: string): number => held[0]?.actions?.get(action) ?? 0;
  const counts = {
    'client operations': history.length,
    'steps judged': sum(held.map(({ judged }) => judged)),
    'steps not judged': sum(held.map(({ skipped }) => skipped)),
    faults: happened.length,
    elections: leaders,
    'membership changes': changes,
    restarts: taken('Restart'),
    truncations: taken('Truncate'),
    'replica copies': taken('Copy'),
    'large batches': taken(largeBatch),
  };
  return { failure, deviation, counts };
}

/** Follows the behaviour, and continues from its last state with faults and more clients. */
export function followThenFaults(behaviour: ModelBehaviour, seed: number): Promise<HarnessRun> {
  return run({ seed, behaviour, briefUs: 1_500_000, clients: 3 });
}

export function faultsAlone(seed: number): Promise<HarnessRun> {
  return run({ seed, ...variants[seed % variants.length] });
}

/** A negative control: the power fails, and all disks lose what they synced in the last second. */
export function withForgetfulDisks(): Promise<HarnessRun> {
  const prepare = (region: SimulatedRegion): void => {
    region.events.in(2_000_000, () => {
      const earlier = region.hosts.map((host) => region.machine(host).copy());
      region.events.in(1_000_000, () => {
        for (const [index, host] of region.hosts.entries()) {
          region.powerOff(host);
          region.machine(host).putBack(earlier[index]!);
        }
        region.startAll();
      });
    });
  };
  return run({ seed: 1, briefUs: 4_000_000, clients: 3, only: [], prepare });
}
