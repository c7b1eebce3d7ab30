/**
 * Measures TLC's startup cost on a trivial model: with the JVM's defaults, with the flags for small
 * runs, and with those flags plus the class archive. It reports the JVM's median CPU seconds over
 * several runs.
 *
 * Usage: npx jiti bench/startup.ts [runs]
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { classArchive, classPathOf } from '../conformance/tla/tlc/classArchive.ts';
import { getJar } from '../conformance/tla/tlc/jar.ts';
import { findJava } from '../conformance/tla/tlc/java.ts';
import { runTlc } from '../conformance/tla/tlc/run.ts';

const runs = Number(process.argv[2] ?? 7);
const [jar, java] = await Promise.all([getJar(), findJava()]);
const folder = mkdtempSync(join(tmpdir(), 'bisim-startup-'));
const module = join(folder, 'Tick.tla');
const cfg = 'INIT Init\nNEXT Next\n';
writeFileSync(
  module,
  `---- MODULE Tick ----
EXTENDS Naturals
VARIABLE x
Init == x = 0
Next == x' = (x + 1) % 5
====
`,
);
writeFileSync(join(folder, 'Tick.cfg'), cfg);
// The first run writes the class archive.
await runTlc({ module, cfg, timeoutMs: 60_000, memoryMb: 256, tiny: true });
const archive = await classArchive({ jar, java, folder, write: false });
const classPath = await classPathOf(jar, folder);

const smallRunFlags = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xmx256m'];
const variants: readonly (readonly [string, readonly string[]])[] = [
  ['plain java', []],
  ['flags of small runs', smallRunFlags],
  ['flags and class archive', [...smallRunFlags, ...archive.flags]],
];

/** The user and system time of one run, as reported by bash's `time`. */
function cpuSeconds(flags: readonly string[], run: number): number {
  const runFolder = join(folder, `run-${run}`);
  mkdirSync(runFolder);
  const main = [
    '-cp',
    classPath,
    'tlc2.TLC',
    '-metadir',
    runFolder,
    '-config',
    'Tick.cfg',
    'Tick.tla',
  ];
  const script = 'TIMEFORMAT="%U %S"; time "$0" "$@" >/dev/null';
  const args = [
    '-c',
    `{ ${script}; } 2>&1`,
    java.path,
    ...flags,
    `-Djava.io.tmpdir=${runFolder}`,
    ...main,
  ];
  const output = execFileSync('bash', args, { cwd: folder, encoding: 'utf8' });
  const [user = 0, system = 0] = output.trim().split('\n').at(-1)!.split(' ').map(Number);
  return user + system;
}

const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1] ?? 0;

try {
  const figures = new Map<string, number[]>(variants.map(([name]) => [name, []]));
  for (let run = 0; run < runs; run += 1) {
    // The variants take turns, so that other work on the machine affects them equally.
    for (const [index, [name, flags]] of variants.entries()) {
      figures.get(name)?.push(cpuSeconds(flags, run * variants.length + index));
    }
  }
  const plain = median(figures.get('plain java') ?? []);
  for (const [name, values] of figures) {
    const seconds = median(values);
    const percent = Math.round((100 * seconds) / plain);
    process.stdout.write(`${name}: ${seconds.toFixed(2)} CPU s, ${percent} % of plain\n`);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
