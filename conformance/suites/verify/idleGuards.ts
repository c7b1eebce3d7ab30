/**
 * Reports the guards that replay cannot test. A guard forbids a step if its action would have
 * another successor without it, in a state of a replayed model. Otherwise it is idle, and code that
 * lacks it conforms too.
 *
 * A guard is a conjunct that assigns nothing, in an action or in a definition that the action uses
 * as a conjunct. It also forbids a step if the action would be undefined without it. `x' = e`,
 * `UNCHANGED`, `Assert` and `PrintT` are never guards. `x' \in S` is one if `x' = e` or `UNCHANGED x`
 * has already assigned `x`, but an assignment inside an earlier branch does not count. A model that is
 * unchanged since it was recorded or cached is not measured again.
 *
 * Invariant: recording never excuses a new guard. It stays new until it forbids a step of a replay
 * that passes.
 */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Cache, cacheKey } from '../../base/cache/cache.ts';
import { hashToolkitSources } from '../../base/installation/toolkitHash.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import {
  isModelUnchanged,
  isRepeatable,
  type Exploration,
  type ExplorationRequest,
} from '../../checks/modelCheck/modelGraph.ts';
import { recordedStatesMax } from '../../checks/modelCheck/recordedGraph.ts';
import type { Model, Project } from '../../project/config/project.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import type { GuardsReport } from '../../results/schemas/verifyReport.ts';
import { idleGuardText } from '../../results/verify/labels.ts';
import { significantLines } from '../../tla/modules/significantText.ts';
import {
  definitionOf,
  idOf,
  readGuardRecord,
  writeGuardRecord,
  type Guard,
  type Measurement,
} from './guardRecord.ts';
import type { TaskResult } from './task.ts';
import { quoting } from '../../results/problem.ts';

/** Keyed by the model's name. */
type Measurements = ReadonlyMap<string, Measurement>;

const keyOf = ({ hash }: Model): string => cacheKey(['guards', hash, hashToolkitSources()]);
const guardsOf = ({ deciding, idle }: Measurement): Guard[] => [...deciding, ...idle];
const decidingIds = (models: Measurements): Set<string> =>
  new Set([...models.values()].flatMap(({ deciding }) => deciding.map(idOf)));

const actionsOf = ({ binding }: Model): string => JSON.stringify(binding?.names ?? []);

/** The binding's actions are not part of the key, because those of an omitted model may be unknown. */
async function cachedMeasurement(model: Model, cache: Cache): Promise<Measurement | undefined> {
  type Entry = { readonly actions: string; readonly measured: Measurement };
  const entry = (await cache.getJson(keyOf(model))) as Entry | undefined;
  const isCurrent = model.isBindingUnloaded === true || entry?.actions === actionsOf(model);
  return isCurrent ? entry?.measured : undefined;
}

/** Returns the measurement of a model that has passed its check, or the reason why there is none. */
export async function guardsOfModel(
  request: ExplorationRequest,
  exploration: Exploration,
): Promise<Measurement | string> {
  const { model, context } = request;
  const folder = join(context.root, model.specDirectory);
  const recorded = new Map(readGuardRecord(folder)).get(model.name);
  if (recorded?.hash !== model.hash) return measure(request, exploration);
  const measured = context.record ? await measure(request, exploration) : recorded;
  return typeof measured === 'string' ? recorded : measured;
}

async function measure(
  request: ExplorationRequest,
  exploration: Exploration,
): Promise<Measurement | string> {
  const { model, context, cache, tools } = request;
  if (context.tlc === undefined) return 'there is no Java to parse the spec';
  if (context.checker === 'tlc') return 'only TLC was selected as the checker';
  if (!isRepeatable(model)) return 'the spec depends on randomness, time or the machine';
  if (exploration.facts!.distinct > recordedStatesMax)
    return `more than ${recordedStatesMax} states`;
  const cached = await cachedMeasurement(model, cache);
  if (cached !== undefined) return cached;
  try {
    const measured = await (await import('./measureGuards.ts')).measureGuards(request, exploration);
    if (!isModelUnchanged(context, model)) return 'the spec was edited during the run';
    await cache.putJson(keyOf(model), { actions: actionsOf(model), measured });
    return measured;
  } catch (error) {
    // A spec that only TLC can evaluate must still pass.
    if (tools.signal.aborted || !(error instanceof Error)) throw error;
    return quoting(error.message).summary;
  }
}

/** Compares the run's measurements with the recorded ones, which it updates under `--record`. */
export async function judgeGuards(
  project: Project,
  results: readonly TaskResult[],
  recorded: Measurements,
  context: RunContext,
): Promise<GuardsReport | undefined> {
  const [measured, passed] = [new Map<string, Measurement>(), new Map<string, Measurement>()];
  const others = new Map<string, Measurement>();
  const unmeasured: GuardsReport['unmeasured'] = [];
  const cache = new Cache({ folder: context.cache, warn: () => undefined });
  for (const model of project.models.filter(({ row }) => row.replay)) {
    const { name } = model;
    const { guards, models } = results.find((each) => each.models[0]?.name === name) ?? {};
    if (typeof guards === 'object') {
      measured.set(name, guards);
      if (models![0]!.verdict === 'ok') passed.set(name, guards);
      continue;
    }
    if (guards !== undefined) unmeasured.push({ model: name, reason: guards });
    // An omitted model is first read here. If its files have gone meanwhile, it has no measurement.
    const cached = await cachedMeasurement(model, cache).catch(() => undefined);
    const last = cached ?? recorded.get(name);
    if (last !== undefined) others.set(name, last);
  }
  if (measured.size + unmeasured.length === 0) return undefined;
  const statusOf = statusLookup(measured, recorded);
  if (context.record) record(project, passed, (guard) => statusOf(guard) === 'new');
  const deciding = decidingIds(measured);
  const all = new Map([...measured.values()].flatMap(guardsOf).map((each) => [idOf(each), each]));
  const idle = [...all]
    .filter(([id]) => !deciding.has(id))
    .map(([id, guard]) => {
      const { file, definition, text, lineIndex } = guard;
      const line = significantLines(readFileSync(join(project.root, file), 'utf8'))[lineIndex] ?? 0;
      const decidesIn = [...others].flatMap(([name, other]) =>
        other.deciding.some((each) => idOf(each) === id) ? name : [],
      );
      return { file, line, definition, text, status: statusOf(guard), decidesIn };
    });
  return { total: all.size, idle, unmeasured };
}

/** A guard can be known to be new only if its definition or one of its models was recorded. */
function statusLookup(
  measured: Measurements,
  recorded: Measurements,
): (guard: Guard) => GuardsReport['idle'][number]['status'] {
  const listed = [...recorded.values()].flatMap(guardsOf);
  const old = new Set(listed.filter(({ isNew }) => !isNew).map(idOf));
  const ofRecordedModels = [...measured].flatMap(([name, each]) =>
    recorded.has(name) ? guardsOf(each) : [],
  );
  const definitions = new Set([...listed, ...ofRecordedModels].map(definitionOf));
  return (guard) =>
    old.has(idOf(guard)) ? 'recorded' : definitions.has(definitionOf(guard)) ? 'new' : 'unrecorded';
}

function record(
  { root, directories, models }: Project,
  passed: Measurements,
  isNew: (guard: Guard) => boolean,
): void {
  const tested = decidingIds(passed);
  const marked = (guard: Guard): Guard =>
    isNew(guard) && !tested.has(idOf(guard)) ? { ...guard, isNew: true } : guard;
  for (const { specDirectory } of directories) {
    const own = models.filter((each) => each.specDirectory === specDirectory);
    if (!own.some(({ name }) => passed.has(name))) continue;
    const folder = join(root, specDirectory);
    // Another run may have recorded other models since this one began.
    const updated = new Map(readGuardRecord(folder));
    for (const [name, each] of passed) updated.set(name, { ...each, idle: each.idle.map(marked) });
    writeGuardRecord(
      folder,
      own.flatMap(({ name }) => (updated.has(name) ? [[name, updated.get(name)!]] : [])),
    );
  }
}

/** A guard that forbids a step in one of `unchangedModels` was tested by that model's last pass. */
export function newGuardGaps(
  { root }: Project,
  report: GuardsReport | undefined,
  unchangedModels: readonly string[],
): Gap[] {
  return (report?.idle ?? [])
    .filter(({ status }) => status === 'new')
    .filter(({ decidesIn }) => !decidesIn.some((name) => unchangedModels.includes(name)))
    .map((guard) =>
      gap(
        'idle-guard',
        `a new guard is untested: the replayed models have the same steps without it\n${idleGuardText(guard)}`,
        {
          name: `${guard.definition}: ${guard.text}`,
          location: { file: relative(process.cwd(), join(root, guard.file)), line: guard.line },
        },
      ),
    );
}
