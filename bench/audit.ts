/**
 * Looks for false alarms of the audit, by forcing it on every model, however small. The engine stops
 * at a number of states or seconds, and the states that it has expanded by then are audited. Exits
 * with 1 if an audit finds a difference or fails.
 *
 * Usage: npm run bench -- audit (FOLDER | MODEL.cfg)... [--states 3000] [--seconds 10]
 *          [--workers 1] [--library FOLDER]
 *
 * A model with temporal properties is audited only if its search ends within those bounds.
 */
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type * as auditorModule from '../conformance/checks/modelCheck/audit/auditor.ts';
import type * as auditSearchModule from '../conformance/checks/modelCheck/audit/auditSearch.ts';
import type * as obstaclesModule from '../conformance/checks/modelCheck/audit/obstacles.ts';
import type * as modelInputModule from '../conformance/checks/modelCheck/modelInput.ts';
import type * as specFilesModule from '../conformance/project/config/specFiles.ts';
import type * as loadProgramModule from '../conformance/tla/engine/loadProgram.ts';
import type * as exploreModule from '../conformance/tla/engine/explore.ts';
import type * as cfgModule from '../conformance/tla/spec/cfg.ts';
import type * as residentParserModule from '../conformance/tla/tlc/resident/residentParser.ts';
import type { Audit } from '../conformance/results/schemas/secondOpinion.ts';
import type { Program } from '../conformance/tla/engine/entry/programs.ts';
import type { StoredSearch } from '../conformance/tla/engine/entry/searches.ts';
import { cfgsUnder, findModule } from './engine/modelFiles.ts';

/** The built modules run much faster than those that jiti transpiles. */
const built = <T>(name: string): Promise<T> =>
  import(new URL(`../dist/conformance/${name}.js`, import.meta.url).href) as Promise<T>;
const { Auditor } = await built<typeof auditorModule>('checks/modelCheck/audit/auditor');
const { auditSearch } = await built<typeof auditSearchModule>(
  'checks/modelCheck/audit/auditSearch',
);
const { findObstacleInSpec } = await built<typeof obstaclesModule>(
  'checks/modelCheck/audit/obstacles',
);
const { readModelInput } = await built<typeof modelInputModule>('checks/modelCheck/modelInput');
const { specFiles } = await built<typeof specFilesModule>('project/config/specFiles');
const { loadProgram } = await built<typeof loadProgramModule>('tla/engine/loadProgram');
const { exploreYielding } = await built<typeof exploreModule>('tla/engine/explore');
const { formatCfg } = await built<typeof cfgModule>('tla/spec/cfg');
const { keepParser } = await built<typeof residentParserModule>('tla/tlc/resident/residentParser');

const { positionals, values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    states: { type: 'string', default: '3000' },
    seconds: { type: 'string', default: '10' },
    workers: { type: 'string', default: '1' },
    library: { type: 'string', multiple: true, default: [] },
  },
});
const limits = { timeoutMs: 300_000, memoryMb: 2_048, signal: new AbortController().signal };
const boundReached = new Error('the search has reached its bound');

interface Trial {
  readonly status: Audit['status'];
  readonly detail: string;
}

const unsuitable = (detail: string): Trial => ({ status: 'unsuitable', detail });

/** Returns undefined if the engine finds a violation. */
async function searchWithinBounds(
  program: Program,
  checkDeadlock: boolean,
): Promise<StoredSearch | undefined> {
  const durationMs = Number(flags.seconds) * 1_000;
  const deadlineMs = performance.now() + durationMs;
  let stored: StoredSearch | undefined;
  try {
    const { verdict } = await exploreYielding(program, {
      ...limits,
      stallMs: durationMs,
      checkDeadlock,
      checksTemporal: true,
      workers: Number(flags.workers),
      onStart: (search) => (stored = search),
      onProgress: (distinct) => {
        const isOver = distinct >= Number(flags.states) || performance.now() > deadlineMs;
        if (isOver && stored!.expanded > 0) throw boundReached;
      },
    });
    return verdict === 'ok' ? stored : undefined;
  } catch (error) {
    if (error === boundReached && stored!.labelledGraph() === undefined) return stored;
    throw error;
  }
}

async function tryAudit(cfgPath: string): Promise<Trial> {
  const spec = findModule(cfgPath);
  if (spec === undefined) return unsuitable('no matching module in the same directory');
  const libraries = flags.library.map((each) => resolve(each));
  const files = await specFiles({ spec, cfg: cfgPath, libraries, from: dirname(spec) });
  const { module, libraryPaths } = files;
  const { alias: _, ...cfg } = readModelInput(files).cfg;
  const source = { module, libraryPaths, cfgText: formatCfg(cfg), isSingleUse: true };
  const obstacle = await findObstacleInSpec(source);
  if (obstacle !== undefined) return unsuitable(obstacle);
  const program = await loadProgram({ ...source, withTemporal: true });
  if (program.behaviour.temporal.length > 0 && cfg.view !== undefined)
    return unsuitable('temporal properties under a VIEW');
  const checksDeadlock = cfg.checkDeadlock ?? true;
  const search = await searchWithinBounds(program, checksDeadlock);
  if (search === undefined) return unsuitable('the engine finds a violation');
  const model = { module, libraryPaths, cfg: source.cfgText };
  const auditor = new Auditor({ ...model, ...limits }, search.variables);
  const { status, states, steps, reason } = await auditSearch(search, auditor, {
    ...limits,
    checksDeadlock,
  });
  await auditor.close();
  const scope = `${states} of ${search.size} states, ${steps} steps`;
  return { status, detail: reason ?? (search.labelledGraph() ? `${scope}, liveness` : scope) };
}

const cfgs = positionals.flatMap((path) =>
  path.endsWith('.cfg') ? path : cfgsUnder(path).map((each) => join(path, each)),
);
const counts = { confirmed: 0, differed: 0, failed: 0, unsuitable: 0 };
const releaseParser = keepParser();
for (const path of cfgs) {
  // An audit never throws, so an error means that the engine cannot check the model.
  const { status, detail } = await tryAudit(resolve(path)).catch((error: unknown) =>
    unsuitable(String(error).split('\n')[0]!),
  );
  counts[status]++;
  console.log(`${status.padEnd(10)}  ${path}  ${detail}`);
}
await releaseParser();
const totals = Object.entries(counts).map(([status, count]) => `${count} ${status}`);
console.log(`${cfgs.length} models: ${totals.join(', ')}`);
process.exitCode = counts.differed + counts.failed > 0 ? 1 : 0;
