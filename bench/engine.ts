/**
 * Compares the default `bisim check`, the engine alone and TLC alone, each with one worker. The last
 * two run without coverage. They take turns, and the benchmark reports the CPU seconds of whole
 * processes, their ratios to TLC's, and the geometric means of those.
 * Each spec is parsed once beforehand to fill the toolkit's cache. Linux only.
 *
 * Usage: npm run bench -- engine [text in the cfg's name] [runs]
 *        npm run bench -- engine SPEC.tla MODEL.cfg [SPEC.tla MODEL.cfg ...] [--library FOLDER]
 *
 * The first form takes the project's own fast models.
 */
import { execFileSync } from 'node:child_process';
import { basename, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { findConfig, loadConfig } from '../conformance/config.ts';
import { loadProject } from '../conformance/project/config/bindModels.ts';
import { formatColumns } from '../conformance/report/text/columns.ts';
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

const parseScript = `
  const { loadSyntax } = await import(process.argv[1] + 'tla/spec/loadSpec.js');
  await loadSyntax(JSON.parse(process.argv[2]));
`;

const checkerFlags = {
  default: [],
  engine: ['--checker', 'engine', '--no-coverage'],
  tlc: ['--checker', 'tlc', '--no-coverage'],
} as const;

function check({ module, cfg, libraryPaths }: BenchModel, checker: keyof typeof checkerFlags) {
  const args = [
    fileURLToPath(new URL('cli.js', built)),
    'check',
    module,
    '--config',
    cfg,
    ...libraryPaths.flatMap((folder) => ['--library', folder]),
    ...checkerFlags[checker],
    '--workers',
    '1',
    '--no-cache',
    '--json',
    '--timeout',
    '3600',
    '--memory',
    '4096',
  ];
  const before = childrenSeconds();
  const output = execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' });
  return { seconds: childrenSeconds() - before, counts: JSON.parse(output) as Counts };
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

function measure(model: BenchModel) {
  const { name, module, libraryPaths } = model;
  const source = JSON.stringify({ module, libraryPaths });
  execFileSync(process.execPath, ['--input-type=module', '-e', parseScript, built.href, source]);
  const result = { name, distinct: 0, byDefault: 0, engine: 0, tlc: 0 };
  for (let run = 0; run < runs; run++) {
    const { counts: ours, seconds: engineSeconds } = check(model, 'engine');
    const { counts: tlc, seconds: tlcSeconds } = check(model, 'tlc');
    for (const count of ['distinct', 'generated'] as const) {
      if (ours[count] === tlc[count]) continue;
      console.error(`${name}: ${ours[count]} ${count} states, but ${tlc[count]} by TLC`);
      process.exitCode = 1;
    }
    result.distinct = ours.distinct;
    result.byDefault += check(model, 'default').seconds / runs;
    result.engine += engineSeconds / runs;
    result.tlc += tlcSeconds / runs;
  }
  return result;
}

const geometricMean = (values: readonly number[]): number =>
  Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);

const rows: string[][] = [];
const ratios = { byDefault: [] as number[], engine: [] as number[] };
for (const model of hasPaths ? modelsFromPaths() : await projectModels(positionals[0] ?? '')) {
  const { name, distinct, byDefault, engine, tlc } = measure(model);
  ratios.byDefault.push(byDefault / tlc);
  ratios.engine.push(engine / tlc);
  const seconds = [byDefault, engine, tlc].map((each) => each.toFixed(1));
  const shares = [byDefault, engine].map((each) => (each / tlc).toFixed(2));
  rows.push([name, `${distinct}`, ...seconds, ...shares]);
  console.error(rows.at(-1)!.join('  '));
}
if (rows.length === 0) throw new Error('no model was measured');

const head = ['model', 'states', 'default, CPU s', 'engine', 'TLC', 'default/TLC', 'engine/TLC'];
const means = [ratios.byDefault, ratios.engine].map((each) => geometricMean(each).toFixed(2));
const meanRow = ['geometric mean', '', '', '', '', ...means];
const table = formatColumns([head, ...rows, meanRow], { rightAligned: [1, 2, 3, 4, 5, 6] });
console.log(table.join('\n'));
