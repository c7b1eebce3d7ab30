/**
 * Measures the CPU time and peak memory of `bisim validate` on standard input. No state of the spec
 * repeats, so any table of states or values would grow with the log. Exits with 1 above 300 MB.
 *
 * Usage: npm run bench -- follow [events,events…]
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';

const cli = fileURLToPath(new URL('../dist/conformance/cli.js', import.meta.url));
const megabytesMax = 300;

const files = {
  'Jobs.tla': String.raw`---- MODULE Jobs ----
EXTENDS Naturals
VARIABLES next, open
Init == next = 0 /\ open = {}
Submit(w) == open' = open \cup {[id |-> next, worker |-> w]} /\ next' = next + 1
Finish(job) == open' = open \ {job} /\ UNCHANGED next
Next == (\E w \in {"a", "b", "c"} : Submit(w)) \/ (\E job \in open : Finish(job))
Issued == \A job \in open : job.id < next
====
`,
  'Jobs.cfg': 'INIT Init\nNEXT Next\nINVARIANT Issued\n',
  'map.ts': 'export default (text: string) => JSON.parse(text);',
  'usage.cjs': `process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())));`,
};

/** Ten events at a time: five jobs are submitted, then finished. */
function* log(events: number, isMapped: boolean): Generator<string> {
  if (!isMapped) yield '{"bisim":"trace","version":1,"process":"jobs"}\n';
  for (let first = 0; first < events / 2; first += 5) {
    const jobs = [0, 1, 2, 3, 4].map((i) => ({ id: first + i, worker: 'abc'[(first + i) % 3] }));
    const batch = [
      ...jobs.map(({ id, worker }) => ({
        action: 'Submit',
        args: { w: worker },
        changed: { next: id + 1 },
      })),
      ...jobs.map((job) => ({ action: 'Finish', args: { job }, changed: {} })),
    ];
    yield batch.map((event) => `${JSON.stringify(event)}\n`).join('');
  }
}

async function measure(cwd: string, events: number, isMapped: boolean): Promise<void> {
  const args = ['validate', 'Jobs.tla', '-', '--json', ...(isMapped ? ['--map', 'map.ts'] : [])];
  const child = spawn(process.execPath, ['--require', './usage.cjs', cli, ...args], { cwd });
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    // If the command exits early, its report explains more than the broken pipe does.
    pipeline(log(events, isMapped), child.stdin).catch(() => {}),
  ]);
  const { verdict, matched } = JSON.parse(stdout) as { verdict: string; matched: number };
  if (verdict !== 'ok' || matched < events) throw new Error(`not accepted: ${stdout}`);
  const usage = JSON.parse(stderr.trim().split('\n').at(-1)!) as NodeJS.ResourceUsage;
  const seconds = (usage.userCPUTime + usage.systemCPUTime) / 1e6;
  const megabytes = usage.maxRSS / 1024;
  const label = `${matched} events${isMapped ? ' with --map' : ''}`;
  process.stdout.write(`${label}: ${seconds.toFixed(1)} CPU s, ${megabytes.toFixed(0)} MB\n`);
  if (megabytes > megabytesMax) process.exitCode = 1;
}

const folder = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
try {
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  for (const events of (process.argv[2] ?? '100000,1000000').split(',').map(Number)) {
    for (const isMapped of [false, true]) await measure(folder, events, isMapped);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
