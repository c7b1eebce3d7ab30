/**
 * Measures what code coverage adds to the CPU time of `bisim replay`, with a cached state graph. Runs
 * with and without coverage take turns, and each has a new seed.
 *
 * Usage: npm run bench -- codeCoverage [BINDING [flags of replay]]
 * Target: at most 15 %.
 */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const turns = 3;
const given = process.argv.slice(2);
const defaults = [
  ['test/toolkit/examples/semaphore/binding.ts'],
  ['test/triad/bindings/scrub.ts', '--config', 'specs/scrub/MCScrub-Bug.cfg'],
];

const folder = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
const preload = join(folder, 'preload.cjs');

function cpuSeconds(args: readonly string[], isMeasured: boolean): number {
  // A worker without an inspector measures nothing.
  const script = `if (require('node:worker_threads').isMainThread)
  process.on('exit', () => console.log(process.cpuUsage().user + process.cpuUsage().system));
else Object.defineProperty(process.features, 'inspector', { value: ${isMeasured} });
process.on('exit', () => { if (process.exitCode === 4) process.exitCode = 0; });`;
  writeFileSync(preload, script);
  const flags = ['--checker', 'engine', '--seed', String(randomInt(1e9))];
  const command = ['--require', preload, 'dist/conformance/cli.js', 'replay', ...args, ...flags];
  const output = execFileSync(process.execPath, command, { encoding: 'utf8', stdio: 'pipe' });
  if (output.includes('branches ran') !== isMeasured) throw new Error(output);
  return Number(output.trim().split('\n').at(-1)) / 1e6;
}

try {
  for (const args of given.length > 0 ? [given] : defaults) {
    cpuSeconds(args, true);
    let [plain, measured] = [0, 0];
    for (let turn = 0; turn < turns; turn += 1) {
      plain += cpuSeconds(args, false) / turns;
      measured += cpuSeconds(args, true) / turns;
    }
    const percent = (100 * (measured / plain - 1)).toFixed(0);
    console.log(
      `${args.at(-1)}: ${plain.toFixed(2)} s, and ${measured.toFixed(2)} s with coverage (${percent} %)`,
    );
  }
} finally {
  rmSync(folder, { recursive: true });
}
