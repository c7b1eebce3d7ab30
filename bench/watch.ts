/**
 * Measures the CPU time from an edit of TwoPhase to the first verdict of `bisim check --watch`, in
 * turns with plain TLC. It counts the command and all its child processes, and needs Linux.
 *
 * Usage: npm run bench -- watch [edits]
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getJar } from '../conformance/tla/tlc/jar.ts';
import { findJava } from '../conformance/tla/tlc/java.ts';

const ticksPerSecond = 100;
const edits = Number(process.argv[2] ?? 7);
const inRepository = (path: string): string =>
  fileURLToPath(new URL(`../${path}`, import.meta.url));

/** Includes the children that run, and those that have ended. */
function cpuSeconds(pid: number | string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  const own = fields.slice(11, 15).map((ticks) => Number(ticks) / ticksPerSecond);
  return [...own, ...children.map(cpuSeconds)].reduce((sum, each) => sum + each);
}

const median = (values: number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

const [jar, java] = await Promise.all([getJar(), findJava()]);
const cwd = mkdtempSync(join(tmpdir(), 'bisim-watch-'));
const example = inRepository('test/toolkit/examples/twoPhase/TwoPhase');
const text = readFileSync(`${example}.tla`, 'utf8');
/** The new definition keeps every cache from answering. */
const edit = (): void =>
  writeFileSync(join(cwd, 'TwoPhase.tla'), text.replace('\n====', `\nEdit == "${Date.now()}"$&`));
copyFileSync(`${example}.cfg`, join(cwd, 'TwoPhase.cfg'));
edit();

const args = [inRepository('dist/conformance/cli.js'), 'check', 'TwoPhase.tla', '--watch'];
const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'ignore'] });
let output = '';
child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));

async function printed(phrase: string): Promise<void> {
  while (!output.includes(phrase)) await once(child.stdout, 'data');
}

const [firstVerdicts, plainRuns]: [number[], number[]] = [[], []];
await printed('watching for changes');
for (let i = 0; i < edits; i++) {
  const beforeTlc = cpuSeconds(process.pid);
  const tlc = ['-XX:+UseParallelGC', '-cp', jar.path, 'tlc2.TLC', '-metadir', `meta${i}`];
  execFileSync(java.path, [...tlc, 'TwoPhase.tla'], { cwd });
  plainRuns.push(cpuSeconds(process.pid) - beforeTlc);
  const beforeEdit = cpuSeconds(child.pid!);
  output = '';
  edit();
  await printed('engine');
  firstVerdicts.push(cpuSeconds(child.pid!) - beforeEdit);
  await printed('watching for changes');
  console.log(`first verdict ${firstVerdicts[i]!.toFixed(2)} s, TLC ${plainRuns[i]!.toFixed(2)} s`);
}
console.log(`ratio of the medians: ${(median(firstVerdicts) / median(plainRuns)).toFixed(3)}`);
child.kill('SIGINT');
await once(child, 'exit');
rmSync(cwd, { recursive: true });
