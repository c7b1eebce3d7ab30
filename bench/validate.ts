/**
 * Measures the cost of trace validation. It generates recordings of a lock and validates them with
 * the compiled command, without a cache. CPU time is the total of SANY, TLC and Node. Memory is
 * Node's peak plus the peak of the larger JVM.
 *
 * Usage: npm run build && npx jiti bench/validate.ts [events,events…] [traces]
 *
 * Targets: at most 5 CPU seconds for 1,000 events, at most 30 CPU seconds and 1 GB for 10,000
 * events, and linear growth. Rejecting a trace at its last event may cost at most twice the CPU
 * time of accepting it.
 *
 * Usage: npx jiti bench/validate.ts nodes [spec,spec…] [places]
 *
 * Validates the logs of five nodes, with 1,000 events in all and no times, and then with each kind of
 * fault at that many places. Target: a rejection costs at most ten times the CPU of the acceptance,
 * at which point a run is stopped.
 */
import { spawn } from 'node:child_process';
import {
  appendFileSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { change, createRecorder } from '../conformance/recorder.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const cli = join(root, 'dist/conformance/cli.js');
const clients = ['c1', 'c2', 'c3'];
const clockTicks = 100;

/** Records a seeded random run of the lock in test/toolkit/examples. */
function record(file: string, events: number, seed: number): void {
  const recorder = createRecorder({ file, process: 'lock', batchBytes: 1 << 16 });
  let queue: string[] = [];
  let state = seed;
  const random = (n: number): number => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * n);
  };
  for (let i = 0; i < events; i++) {
    const c = clients[random(clients.length)]!;
    const before = queue;
    let action = 'Acquire';
    if (!queue.includes(c)) queue = [...queue, c];
    else {
      action = queue[0] === c && random(2) === 0 ? 'Release' : 'Leave';
      queue = queue.filter((other) => other !== c);
    }
    const phaseOf = (client: string, all: readonly string[]): string =>
      all[0] === client ? 'holding' : all.includes(client) ? 'waiting' : 'away';
    let phase = change();
    for (const client of clients) {
      if (phaseOf(client, queue) !== phaseOf(client, before))
        phase = phase.put([client], phaseOf(client, queue));
    }
    recorder.record(action, { c }, { line: queue, phase });
  }
  recorder.close();
  if (recorder.error !== undefined) throw recorder.error;
}

/** The CPU seconds of child processes that have exited, including their own children. */
function childCpu(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) / clockTicks;
}

function peakMb(pid: string): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    const [, kb = '0'] = /VmHWM:\s+(\d+)/.exec(status) ?? [];
    return Number(kb) / 1024;
  } catch {
    return 0;
  }
}

function childrenOf(pid: number): string[] {
  return readdirSync('/proc').filter((name) => {
    if (!/^\d+$/.test(name)) return false;
    try {
      return readFileSync(`/proc/${name}/stat`, 'utf8').split(') ')[1]!.split(' ')[1] === `${pid}`;
    } catch {
      return false;
    }
  });
}

interface Cost {
  readonly cpu: number;
  readonly mb: number;
  readonly verdict: string;
  readonly matched: number;
}

/** The CPU seconds of a running process, without those of its children. */
function ownCpu(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

const lockModel = [join(root, 'test/toolkit/examples/lock/Lock.tla')];

/** Stops the command once it has used `cpuMax` seconds. */
async function measureValidation(
  files: readonly string[],
  model = lockModel,
  cpuMax = Infinity,
): Promise<Cost> {
  const before = childCpu();
  const args = [cli, 'validate', ...model, ...files, '--json', '--no-cache'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const limiter = setInterval(() => {
    if (!child.killed && ownCpu(child.pid!) > cpuMax) child.kill();
  }, 200);
  child.on('exit', () => clearInterval(limiter));
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString('utf8')));
  let [nodeMb, jvmMb] = [0, 0];
  const watch = setInterval(() => {
    nodeMb = Math.max(nodeMb, peakMb(`${child.pid}`));
    for (const pid of childrenOf(child.pid ?? -1)) jvmMb = Math.max(jvmMb, peakMb(pid));
  }, 50);
  await new Promise((resolve) => child.on('close', resolve));
  clearInterval(watch);
  const { verdict, matched } = child.killed
    ? { verdict: 'stopped without a verdict', matched: 0 }
    : (JSON.parse(output) as { verdict: string; matched: number });
  return { cpu: childCpu() - before, mb: nodeMb + jvmMb, verdict, matched };
}

async function measureNodeLogs(
  folder: string,
  specs: readonly string[],
  places: number,
): Promise<void> {
  const { faults, loadNodeSpec, nodeSpecFiles, randomLogs, recordingLines, seeded } =
    await import('./validate/nodeLogs.ts');
  for (const spec of specs) {
    const random = seeded(1);
    const logs = randomLogs(await loadNodeSpec(spec), 1_000, random);
    const { module, cfg } = await nodeSpecFiles(spec);
    const measure = (all: typeof logs, cpuMax?: number): Promise<Cost> => {
      const files = all.map((_, i) => join(folder, `n${i + 1}.ndjson`));
      for (const [i, log] of all.entries())
        writeFileSync(files[i]!, `${recordingLines(log, i).join('\n')}\n`);
      return measureValidation(files, [module, '--config', cfg], cpuMax);
    };
    const correct = await measure(logs);
    process.stdout.write(`${spec}: ${correct.verdict}, ${correct.cpu.toFixed(2)} CPU s\n`);
    for (const [kind, plant] of Object.entries(faults))
      for (let i = 0; i < places; i++) {
        const node = random(logs.length);
        const at = random(logs[node]!.length);
        const { verdict, cpu } = await measure(
          logs.with(node, plant(logs[node]!, at)),
          10 * correct.cpu,
        );
        process.stdout.write(
          `  ${kind} at n${node + 1}:${at + 2}: ${verdict}, ratio ${(cpu / correct.cpu).toFixed(1)}\n`,
        );
      }
  }
}

async function measureLock(
  folder: string,
  lengths: readonly number[],
  traces: number,
): Promise<void> {
  for (const events of lengths) {
    const files = Array.from({ length: traces }, (_, i) => join(folder, `${events}-${i}.ndjson`));
    for (const [i, file] of files.entries()) record(file, events, i + 1);
    const { cpu, mb, verdict, matched } = await measureValidation(files);
    const summary = `${traces} x ${events} events: ${verdict}, ${matched} matched`;
    process.stdout.write(`${summary}, ${cpu.toFixed(2)} CPU s, ${mb.toFixed(0)} MB\n`);
    const invalidEvent = { action: ['Acquire', 'Acquire'], args: { c: 'c1' } };
    for (const file of files) appendFileSync(file, `${JSON.stringify(invalidEvent)}\n`);
    const rejected = await measureValidation(files);
    const cost = `${rejected.cpu.toFixed(2)} CPU s, ratio ${(rejected.cpu / cpu).toFixed(2)}`;
    process.stdout.write(
      `  with a wrong last event: ${rejected.verdict}, ${rejected.matched} matched, ${cost}\n`,
    );
  }
}

const [first = '1000,10000,20000', second, places = '3'] = process.argv.slice(2);
const nodeSpecs = 'Mutex,Requests,Commit,Channels,Replicas,Election';
const scratch = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
try {
  if (first === 'nodes')
    await measureNodeLogs(scratch, (second ?? nodeSpecs).split(','), Number(places));
  else await measureLock(scratch, first.split(',').map(Number), Number(second ?? 1));
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
