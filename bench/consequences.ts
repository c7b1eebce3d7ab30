/**
 * Counts the seeded code mutants of the three protocols for which the search of the code alone finds a
 * violated property, or a history that is not linearizable. Each is searched on the model that kills it.
 *
 * Usage: npm run bench -- consequences [--only REGEXP]
 */
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { cacheFolder } from '../conformance/base/cache/cacheFolder.ts';
import type * as staging from '../conformance/base/userCode/stageCode.ts';
import type * as searches from '../conformance/checks/replay/consequences/searchConsequences.ts';
import type * as guidedModels from '../conformance/checks/replay/guided/guidedModel.ts';
import type * as config from '../conformance/config.ts';
import type * as bindings from '../conformance/project/binding/loadBinding.ts';
import type * as projects from '../conformance/project/config/bindModels.ts';
import type { Mutant } from '../conformance/project/config/project.ts';
import type { Consequences } from '../conformance/results/replay/consequences.ts';
import type * as seeded from '../conformance/suites/mutate/seeded.ts';

const { values: flags } = parseArgs({ options: { only: { type: 'string', default: '' } } });
const directories = ['replication', 'membership', 'detection', 'admission'];
const root = resolve('.');

function load<T>(module: string): Promise<T> {
  return import(pathToFileURL(join(root, `dist/conformance/${module}.js`)).href) as Promise<T>;
}

const { findConfig, loadConfig } = await load<typeof config>('config');
const { loadProject } = await load<typeof projects>('project/config/bindModels');
const { loadAnyBinding } = await load<typeof bindings>('project/binding/loadBinding');
const { withStagedCode } = await load<typeof staging>('base/userCode/stageCode');
const { patchedFile } = await load<typeof seeded>('suites/mutate/seeded');
const { loadGuidedModel } = await load<typeof guidedModels>('checks/replay/guided/guidedModel');
const { searchConsequences } = await load<typeof searches>(
  'checks/replay/consequences/searchConsequences',
);
const transpiled = cacheFolder('transpiled');
const project = await loadProject(await loadConfig(findConfig(root), transpiled), transpiled);
const { signal } = new AbortController();
const settings = { timeoutMs: 600_000, memoryMb: 2048, cache: cacheFolder('results'), signal };

/** The search needs only the model's calls, which a guided model has without a state graph. */
async function search({ row, model }: Mutant): Promise<Consequences> {
  const { name, module, cfg, binding } = model;
  const files = { name, module, cfg, root, libraryPaths: project.libraries, bound: binding!.names };
  const guided = await loadGuidedModel(files, settings);
  const { file, mutated } = patchedFile(row, root);
  const replacements = new Map([[file, mutated]]);
  const copy = { root, temporaryRoot: tmpdir(), closure: binding!.closure, replacements };
  return withStagedCode(copy, async ({ entry }) => {
    const code = (await loadAnyBinding(entry, transpiled)) as bindings.AnyBinding;
    return searchConsequences({ guided, facts: guided.facts, spec: { files } }, code, { signal });
  });
}

const mutants = project.mutants.filter(
  ({ kind, row, model }) =>
    kind === 'code' &&
    directories.some((name) => model.specDirectory === join('specs', name)) &&
    new RegExp(flags.only).test(`${row.id} ${model.name}`),
);
const totals = { mutants: mutants.length, property: 0, history: 0, either: 0 };
for (const mutant of mutants) {
  const start = process.cpuUsage();
  const { violations, history, propertySearch, historySearch } = await search(mutant);
  const { user, system } = process.cpuUsage(start);
  totals.property += Number(violations.length > 0);
  totals.history += Number(history !== undefined);
  totals.either += Number(violations.length > 0 || history !== undefined);
  const found = [
    ...violations.map(({ properties, path }) => `${properties.join('+')} at ${path.length + 1}`),
    ...(history ? [`history at ${history.path.length + 1}`] : []),
  ];
  const extents = [propertySearch, historySearch].flatMap((each) =>
    each ? `${each.states} states, ${each.end}` : [],
  );
  const cost = `${extents.join('; ')}; ${((user + system) / 1e6).toFixed(1)} CPU s`;
  console.log(`${mutant.row.id} on ${mutant.model.name}: ${found.join(', ') || 'none'} (${cost})`);
}
console.log(totals);
