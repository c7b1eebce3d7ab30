/**
 * Compares guided with uniform walks on the mutants of triad's pure code, by the steps and CPU time
 * needed to kill each mutant. The strategies take turns, with the same CPU budget, checks and
 * seeds.
 *
 * Usage: npm run bench -- guided [--only TEXT] [--on MODEL] [--seeds 5] [--seconds 1] [--verbose]
 *
 * Each mutant runs on the model that kills it in `verify`, or on the model named by --on.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  isRunning,
  loadAnyBinding,
  type AnyBinding,
} from '../conformance/project/binding/loadBinding.ts';
import { findConfig, loadConfig } from '../conformance/config.ts';
import { loadProject } from '../conformance/project/config/bindModels.ts';
import type { Model, Mutant } from '../conformance/project/config/project.ts';
import { patchedFile } from '../conformance/suites/mutate/seeded.ts';
import { withStagedCode } from '../conformance/base/userCode/stageCode.ts';
import { formatColumns } from '../conformance/report/text/columns.ts';
import { formatInteger } from '../conformance/base/text/quantities.ts';
import { cacheFolder } from '../conformance/base/cache/cacheFolder.ts';
import { type Kill, type Race, prepareRace, strategies } from './guided/race.ts';

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    on: { type: 'string' },
    seeds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '1' },
    verbose: { type: 'boolean', default: false },
  },
});

/** A mutant's medians over the seeds; infinite where most seeds missed it. */
interface Result {
  readonly mutant: Mutant;
  readonly guided: Kill;
  readonly uniform: Kill;
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => (a === b ? 0 : a - b));
  return (sorted[sorted.length >> 1]! + sorted[(sorted.length - 1) >> 1]!) / 2;
}

async function measure(mutant: Mutant, binding: AnyBinding, race: Race): Promise<Result> {
  const kills = { guided: [] as Kill[], uniform: [] as Kill[] };
  for (let seed = 1; seed <= Number(flags.seeds); seed++)
    for (const strategy of strategies)
      kills[strategy].push(
        await race(binding, { strategy, seed, cpuMs: 1000 * Number(flags.seconds) }),
      );
  const medianKill = (all: readonly Kill[]): Kill => ({
    steps: median(all.map(({ steps }) => steps)),
    cpuMs: median(all.map(({ cpuMs }) => cpuMs)),
  });
  return { mutant, guided: medianKill(kills.guided), uniform: medianKill(kills.uniform) };
}

const formatCount = (value: number): string =>
  Number.isFinite(value) ? formatInteger(Math.round(value)) : 'over';

function row(title: string, results: readonly Result[]): string[] {
  const perStrategy = (cell: (kills: readonly Kill[]) => string): string[] =>
    strategies.map((strategy) => cell(results.map((each) => each[strategy])));
  // A mutant that neither kills, or that fails in the initial state, is a tie.
  const ratios = results.map(({ guided, uniform }) =>
    guided.steps === uniform.steps ? 1 : Math.max(1, guided.steps) / Math.max(1, uniform.steps),
  );
  return [
    title,
    String(results.length),
    ...perStrategy((kills) => String(kills.filter(({ steps }) => Number.isFinite(steps)).length)),
    ...perStrategy((kills) => formatCount(median(kills.map(({ steps }) => steps)))),
    ...perStrategy((kills) => formatCount(median(kills.map(({ cpuMs }) => cpuMs)))),
    median(ratios).toFixed(2),
  ];
}

const transpiled = cacheFolder('transpiled');
const project = await loadProject(
  await loadConfig(findConfig(import.meta.dirname), transpiled),
  transpiled,
);
const chosen = project.models.find(({ name }) => name === flags.on);
if (flags.on !== undefined && chosen === undefined)
  throw new Error(`there is no model ${flags.on}`);
const mutants = project.mutants
  .filter(
    ({ kind, model }) =>
      kind === 'code' && `${model.specDirectory}/${model.name}`.includes(flags.only),
  )
  .filter(({ model }) => model.binding?.isRunning === false)
  .filter(({ model }) => chosen === undefined || model.binding?.path === chosen.binding?.path);
const temporary = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
const races = new Map<Model, Race>();
const results: Result[] = [];
try {
  for (const mutant of mutants) {
    const { root, libraries } = project;
    const model = chosen ?? mutant.model;
    const { closure, path } = model.binding!;
    if (!races.has(model))
      races.set(
        model,
        await prepareRace(model, libraries, await loadPureBinding(path, transpiled)),
      );
    const { file, mutated } = patchedFile(mutant.row, root);
    const staging = {
      replacements: new Map([[file, mutated]]),
      root,
      closure,
      temporaryRoot: temporary,
    };
    const binding = await withStagedCode(staging, ({ entry }) =>
      loadPureBinding(entry, join(temporary, 'transpiled')),
    );
    const result = await measure(mutant, binding, races.get(model)!);
    results.push(result);
    if (flags.verbose)
      process.stderr.write(`${row(`${model.name} ${mutant.row.id}`, [result]).join('\t')}\n`);
  }
} finally {
  rmSync(temporary, { recursive: true, force: true });
}

const specDirectories = [...new Set(mutants.map(({ model }) => model.specDirectory))];
const table = [
  ['', 'mutants', 'killed', '', 'median steps', '', 'median CPU ms', '', 'median ratio'],
  ['', '', ...strategies, ...strategies, ...strategies, 'of steps'],
  ...specDirectories.map((specDirectory) =>
    row(
      specDirectory,
      results.filter(({ mutant }) => mutant.model.specDirectory === specDirectory),
    ),
  ),
  row(
    'uniform needs over 100 steps',
    results.filter(({ uniform }) => uniform.steps > 100),
  ),
  row(
    'not killed in the initial state',
    results.filter(({ uniform }) => uniform.steps > 0),
  ),
  row('all', results),
];
process.stdout.write(
  `${formatColumns(table, { indent: '', rightAligned: [1, 2, 3, 4, 5, 6, 7, 8] }).join('\n')}\n`,
);

async function loadPureBinding(path: string, cacheFolder: string): Promise<AnyBinding> {
  const binding = await loadAnyBinding(path, cacheFolder);
  if (isRunning(binding)) throw new Error(`${path} must export a pure binding`);
  return binding;
}
