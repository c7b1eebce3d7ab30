/**
 * Compares the engine's search with single-worker TLC without coverage. They take turns, and the
 * benchmark reports the CPU seconds of whole processes, including startup, with their ratios and
 * the geometric mean. Each spec is loaded once beforehand to fill the toolkit's cache.
 *
 * Usage: npm run bench -- engine [text in the cfg's name] [runs]
 *        npm run bench -- engine SPEC.tla MODEL.cfg [SPEC.tla MODEL.cfg ...] [--library FOLDER]
 *
 * The first form takes the project's own fast models without liveness properties.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { findConfig, loadConfig } from '../conformance/config.ts';
import { loadProgram } from '../conformance/tla/engine/loadProgram.ts';
import { loadProject } from '../conformance/project/config/project.ts';
import { formatColumns } from '../conformance/report/text/columns.ts';
import { runTlc } from '../conformance/tla/tlc/run.ts';
import { childrenSeconds } from './engine/childrenSeconds.ts';

interface BenchModel {
  readonly name: string;
  readonly module: string;
  readonly cfg: string;
  readonly libraryPaths: readonly string[];
}

interface Counts {
  readonly distinct: number;
  readonly generated: number;
}

const { positionals, values: flags } = parseArgs({
  allowPositionals: true,
  options: { library: { type: 'string', multiple: true, default: [] } },
});
const hasPaths = positionals[0]?.endsWith('.tla') === true;
const runs = hasPaths ? 1 : Number(positionals[1] ?? 1);
const built = new URL('../dist/conformance/', import.meta.url);

const engineScript = `
  // The command check tunes V8 in the same way.
  (await import(process.argv[1] + 'ui/commands/v8Tuning.js')).tuneForSearch();
  const { loadProgram } = await import(process.argv[1] + 'tla/engine/loadProgram.js');
  const { explore } = await import(process.argv[1] + 'tla/engine/explore.js');
  const { checkDeadlock, ...source } = JSON.parse(process.argv[2]);
  const program = await loadProgram(source);
  const { distinct, generated } = process.argv[3] === 'load' ? {} : explore(program, { checkDeadlock });
  process.stdout.write(JSON.stringify({ distinct, generated }));
`;

function runEngine(source: object, mode: 'load' | 'search'): Counts {
  const args = [
    '--input-type=module',
    '-e',
    engineScript,
    built.href,
    JSON.stringify(source),
    mode,
  ];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as Counts;
}

function modelsFromPaths(): BenchModel[] {
  const libraryPaths = flags.library.map((folder) => resolve(folder));
  return positionals.flatMap((path, i) => {
    if (i % 2 === 1) return [];
    const cfg = positionals[i + 1];
    if (!path.endsWith('.tla') || cfg?.endsWith('.cfg') !== true)
      throw new Error(`expected a .tla file and then a .cfg file at ${path}`);
    return { name: basename(cfg, '.cfg'), module: resolve(path), cfg: resolve(cfg), libraryPaths };
  });
}

async function projectModels(only: string): Promise<BenchModel[]> {
  const root = fileURLToPath(new URL('..', import.meta.url));
  const { models, libraries } = await loadProject(await loadConfig(findConfig(root)));
  return models
    .filter(({ name, row }) => row.mode === 'check' && row.tier !== 'long' && name.includes(only))
    .map(({ name, module, cfg }) => ({ name, module, cfg, libraryPaths: libraries }));
}

/** Returns undefined for a model with liveness properties, which this search does not check. */
async function measure({ name, module, cfg, libraryPaths }: BenchModel) {
  const cfgText = readFileSync(cfg, 'utf8');
  const { behaviour } = await loadProgram({ module, libraryPaths, cfgText });
  if (behaviour.temporal.length > 0) return undefined;
  const checkDeadlock = !/CHECK_DEADLOCK\s+FALSE/.test(cfgText);
  const source = { module, libraryPaths, cfgText, checkDeadlock };
  runEngine(source, 'load');
  const result = { name, distinct: 0, engine: 0, tlc: 0 };
  for (let run = 0; run < runs; run++) {
    const cpuBefore = childrenSeconds();
    const ours = runEngine(source, 'search');
    const cpuAfterEngine = childrenSeconds();
    const tiny = ours.generated < 150_000;
    const tlc = await runTlc({
      module,
      cfg,
      libraryPaths,
      tiny,
      timeoutMs: 3_600_000,
      memoryMb: 4_096,
    });
    for (const count of ['distinct', 'generated'] as const) {
      if (ours[count] === tlc[count]) continue;
      console.error(`${name}: ${ours[count]} ${count} states, but ${tlc[count]} by TLC`);
      process.exitCode = 1;
    }
    result.distinct = ours.distinct;
    result.engine += (cpuAfterEngine - cpuBefore) / runs;
    result.tlc += (childrenSeconds() - cpuAfterEngine) / runs;
  }
  return result;
}

const rows: string[][] = [];
let logRatioSum = 0;
for (const model of hasPaths ? modelsFromPaths() : await projectModels(positionals[0] ?? '')) {
  const result = await measure(model);
  if (result === undefined) {
    console.error(`${model.name}: skipped, because it has liveness properties`);
    continue;
  }
  const { name, distinct, engine, tlc } = result;
  logRatioSum += Math.log(tlc / engine);
  rows.push([name, `${distinct}`, engine.toFixed(2), tlc.toFixed(2), (tlc / engine).toFixed(1)]);
  console.error(rows.at(-1)!.join('  '));
}
if (rows.length === 0) throw new Error('no model was measured');

const head = ['model', 'states', 'engine, CPU s', 'TLC', 'ratio'];
const mean = ['geometric mean', '', '', '', Math.exp(logRatioSum / rows.length).toFixed(1)];
console.log(formatColumns([head, ...rows, mean], { rightAligned: [1, 2, 3, 4] }).join('\n'));
