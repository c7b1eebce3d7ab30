/**
 * Runs variants against the mutants of a program that mutantSchemata.ts has built, and ranks the
 * variants by detections per CPU second. mutants.ts starts it with a `MatrixRequest` as JSON.
 */
import { runSimulation } from './simulation.ts';
import { allRuns, variantNamed } from './variants.ts';

export interface MatrixRequest {
  readonly mutants: readonly string[];
  readonly variants: readonly string[];
  /** Whether a mutant's row ends at its first detection. */
  readonly stopsEarly: boolean;
}

interface Column {
  readonly variant: string;
  /** The mutants whose code the variant executes. It need not run with any other. */
  readonly reached: ReadonlySet<string>;
  readonly detected: Set<string>;
  /** The cost of its cheapest complete run, which is the least affected by warming up. */
  seconds: number;
}

const request = JSON.parse(process.argv[2]!) as MatrixRequest;
const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Uses the first seed that `bisim verify` gives the variant. */
async function run(variant: string, isMutant: (name: string) => boolean) {
  Object.assign(globalThis, { isMutant });
  const before = process.cpuUsage();
  const seed = 1_000_001 + allRuns.indexOf(variant);
  const failure = await runSimulation({ seed, ...variantNamed(variant) }).then(
    (result) => result.failure,
    (error: unknown) => String(error),
  );
  const { user, system } = process.cpuUsage(before);
  return { failure, seconds: (user + system) / 1e6 };
}

const columns: Column[] = [];
for (const variant of request.variants) {
  const reached = new Set<string>();
  const { failure, seconds } = await run(variant, (name) => !reached.add(name));
  if (failure === undefined) columns.push({ variant, reached, detected: new Set(), seconds });
  else {
    print(`${variant} fails without a mutant: ${failure}`);
    process.exitCode = 1;
  }
}

for (const mutant of request.mutants) {
  const reaching = columns.filter(({ reached }) => reached.has(mutant));
  const lines: string[] = [];
  for (const column of reaching) {
    const { failure, seconds } = await run(column.variant, (name) => name === mutant);
    if (failure === undefined) column.seconds = Math.min(column.seconds, seconds);
    else {
      column.detected.add(mutant);
      lines.push(`  ${column.variant}: ${failure.split('\n')[0]!.slice(0, 160)}`);
      if (request.stopsEarly) break;
    }
  }
  const verdict = lines.length > 0 ? 'detected' : reaching.length > 0 ? 'missed' : 'not reached';
  print([`${mutant}: ${verdict}`, ...lines].join('\n'));
}

// Greedy weighted set cover: each variant counts only what those before it have missed.
const undetected = new Set(request.mutants);
const gainOf = ({ detected }: Column): number =>
  [...detected].filter((m) => undetected.has(m)).length;
while (columns.length > 0) {
  const best = columns.sort((a, b) => gainOf(a) / a.seconds - gainOf(b) / b.seconds).pop()!;
  print(`${best.variant}: ${gainOf(best)} more in ${best.seconds.toFixed(1)} s`);
  for (const mutant of best.detected) undetected.delete(mutant);
}
print(`${request.mutants.length - undetected.size} of ${request.mutants.length} detected`);
process.exit();
