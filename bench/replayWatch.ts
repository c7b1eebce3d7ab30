/**
 * Measures the CPU time of an edit of the example lock under `bisim replay --watch`, in turns with a
 * `bisim replay` of another edit. The next process prepares itself before the edit, which is not counted.
 * It needs Linux.
 *
 * Usage: npm run bench -- replayWatch [edits]
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { projectExamples } from '../conformance/ui/commands/init/examples.ts';
import { readTemplates } from '../conformance/ui/commands/init/templates.ts';
import { cpuSeconds, median } from './processTime.ts';

const edits = Number(process.argv[2] ?? 20);
const editsPerReplay = 5;
const pauseMs = 3_000;
const repository = join(import.meta.dirname, '..');
const files = readTemplates(projectExamples.pure.files);
const args = [join(repository, 'dist/conformance/cli.js'), 'replay', 'test/lockBinding.ts'];

function createProject(): string {
  const root = mkdtempSync(join(tmpdir(), 'bisim-watch-'));
  const manifests = { 'package.json': '{"type":"module"}', 'package-lock.json': '{}' };
  for (const [path, text] of Object.entries({ ...files, ...manifests })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  mkdirSync(join(root, 'node_modules'));
  symlinkSync(repository, join(root, 'node_modules/bisim'));
  return root;
}

/** The new constant keeps every cache from answering. */
function edit(root: string): void {
  const addition = `export const edit = ${process.hrtime.bigint()}n;\n`;
  writeFileSync(join(root, 'src/lock.ts'), files['src/lock.ts'] + addition);
}

const [watched, plain] = [createProject(), createProject()];
const child = spawn(process.execPath, [...args, '--watch'], { cwd: watched, stdio: 'pipe' });
let output = '';
child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
child.stderr.resume();

async function passed(): Promise<void> {
  while (!output.includes('watching for changes')) await once(child.stdout, 'data');
  if (!output.includes('\nok: ')) throw new Error(output);
  output = '';
}

const watchedEdits: number[] = [];
const plainEdits: number[] = [];
await passed();
for (let i = 1; i <= edits; i += 1) {
  await sleep(pauseMs);
  const before = cpuSeconds(child.pid!);
  edit(watched);
  await passed();
  watchedEdits.push(cpuSeconds(child.pid!) - before);
  if (i % editsPerReplay !== 1) continue;
  const othersSeconds = (): number => cpuSeconds(process.pid) - cpuSeconds(child.pid!);
  const beforeReplay = othersSeconds();
  edit(plain);
  execFileSync(process.execPath, args, { cwd: plain, stdio: 'ignore' });
  plainEdits.push(othersSeconds() - beforeReplay);
}
const mean = watchedEdits.reduce((sum, each) => sum + each) / edits;
const replaySeconds = median(plainEdits);
console.log(`replay: ${replaySeconds.toFixed(2)} s`);
for (const [name, seconds] of Object.entries({ median: median(watchedEdits), mean }))
  console.log(
    `${name} edit: ${seconds.toFixed(2)} s, ratio ${(seconds / replaySeconds).toFixed(3)}`,
  );
child.kill('SIGINT');
await once(child, 'exit');
for (const root of [watched, plain]) rmSync(root, { recursive: true });
