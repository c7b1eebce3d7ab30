/**
 * Runs seeds until one fails, or so many seconds of the processor are used up; for mutants.ts. The third
 * argument names their clients.
 */
import { storm } from './storm.ts';
import type { StormOptions } from './stormOptions.ts';

const [first, seconds] = process.argv.slice(2, 4).map(Number) as [number, number];
const workloads: Readonly<Record<string, Partial<StormOptions>>> = {
  replication: { held: true, aimed: true },
  membership: { held: true, aimed: true },
  never: { aimed: true },
  tables: { clients: 2, tables: true, aimed: true },
  bank: { clients: 1, transactions: true, splits: true },
  disasters: { disasters: true },
};
const options = workloads[process.argv[4] ?? ''];
const used = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};
let seed = first;
let failure: string | undefined;
// One at least: a start alone takes longer than a control is given.
do {
  failure = await storm({ seed, ...options }).then(
    (result) => result.failure,
    (error: unknown) => String(error),
  );
  seed += 1;
} while (failure === undefined && used() < seconds);
process.stdout.write(JSON.stringify({ seed: seed - 1, failure, seconds: Math.round(used()) }));
process.exit();
