/** Repeats one seed of the harness `admissionNodes`. A failure of that harness prints the command. */
import { runSeed } from './harnesses/admissionNodes.ts';

const seed = Number(process.argv[2]);
if (!Number.isSafeInteger(seed) || seed < 0) {
  process.stderr.write('expected a seed, as in: node dist/test/simulation/capacityMain.js 1\n');
  process.exit(2);
}
const { failure, counts } = await runSeed(seed);
process.stdout.write(`${failure ?? `ok: ${JSON.stringify(counts)}`}\n`);
process.exitCode = failure === undefined ? 0 : 1;
