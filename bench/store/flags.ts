/** The command line of bench/store.ts. */
import { parseArgs } from 'node:util';
import { z } from 'zod';

const usage = `Usage: npm run bench -- store [flags]

  --etcd PROGRAM    etcd 3.4 or newer; skipped if missing (default: etcd)
  --baseline DIR    Also compare with the built checkout in DIR
  --only LIST       Operations to measure (put,PutItem,get)
  --rounds N        Runs of each operation and system (3)
  --seconds N       Length of a run (3)
  --warm N          Seconds of warm-up for each kind of write (10)
  --rate N          Requests per second for latency; 0 skips it (half the lowest throughput)
  --in-flight N     Concurrent requests (64)
  --clients N       Native or gRPC clients that share them (1)
  --value BYTES     Size of a value (1024)
  --keys N          Number of keys (10000)
  --groups N        Replication groups of triad (8)
  --seed N          Seed for key choice and arrival times (1)
  --profile DIR     Write a CPU profile of each triad process

CPU time, write system calls and wake-ups are per operation, and need Linux.
Exits with 1 if an operation failed.`;

const count = z.coerce.number().int().positive();
const schema = z.object({
  etcd: z.string().min(1).default('etcd'),
  baseline: z.string().optional(),
  only: z
    .string()
    .default('put,PutItem,get')
    .transform((list) => list.split(','))
    .pipe(z.array(z.enum(['put', 'PutItem', 'get']))),
  rounds: count.default(3),
  seconds: z.coerce.number().positive().default(3),
  warm: z.coerce.number().nonnegative().default(10),
  rate: z.coerce.number().nonnegative().optional(),
  'in-flight': count.default(64),
  clients: count.default(1),
  value: count.default(1_024),
  keys: count.default(10_000),
  groups: count.default(8),
  seed: count.default(1),
  profile: z.string().optional(),
});

/** Exits after --help or a usage error. */
export function readFlags(): z.infer<typeof schema> {
  if (process.argv.includes('--help')) {
    console.log(usage);
    process.exit(0);
  }
  const names = Object.keys(schema.shape);
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' } as const]));
  try {
    return schema.parse(parseArgs({ options }).values);
  } catch (error) {
    const reason = error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message;
    console.error(`${reason}\n\n${usage}`);
    process.exit(2);
  }
}
