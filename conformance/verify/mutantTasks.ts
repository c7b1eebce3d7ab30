/**
 * Mutants of code as tasks: each must be caught by replaying its model's graph or by the histories of its
 * behaviours.
 */
import { basename, join, resolve } from 'node:path';
import { Cache } from '../sources/cache.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import { breachText, brokenGuard } from '../mutate/brokenGuard.ts';
import { withCodeMutant } from '../mutate/codeMutant.ts';
import { copyFails } from '../mutate/control.ts';
import { stageCode } from '../sources/stageCode.ts';
import type { MutantVerdict } from '../mutate/specMutant.ts';
import { replayGraph, type Failure } from '../replay/pure/replayGraph.ts';
import type { Breach, MutantReport } from '../report/schemas/verifyReport.ts';
import { isUnchanged } from '../model/bindingFiles.ts';
import { isRunning, loadAnyBinding } from '../binding/loadBinding.ts';
import { unjudged } from './emptyReport.ts';
import type { Exploration } from '../check/modelGraph.ts';
import { explore, tlcOptions } from '../check/modelGraph.ts';
import { historiesOf } from './histories.ts';
import { lineOf, remembered, reported, type Judged } from './judgedMutant.ts';
import type { Model, Mutant } from '../model/project.ts';
import type { Setting } from '../replay/replayModel.ts';
import { replayOptions } from '../replay/replayModel.ts';
import { runningAnswer } from './runningReplay.ts';
import { hasLockfile } from '../model/surroundings.ts';
import type { CodeMutantsTask, TaskResult } from './task.ts';
import type { RunContext, TaskError, TaskTools } from '../model/runContext.ts';
import { nothing } from './task.ts';

interface CodeWork {
  readonly model: Model;
  readonly context: RunContext;
  readonly tools: TaskTools;
  readonly cache: Cache;
  readonly explored: Exploration;
  readonly namesGuards: boolean;
  /** By property: what it says of an unchanged copy of the code. */
  readonly controls: Map<string, MutantVerdict>;
}

export async function runCodeMutants(
  task: CodeMutantsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const { model, mutants } = task;
  const cache = new Cache({ folder: context.cache, warn: tools.warn });
  const explored = await explore({ model, context, cache, tools });
  if (explored.facts?.verdict !== 'ok' || model.binding === undefined) {
    return unjudged(task, undefined);
  }
  const namesGuards = task.isLong && context.tlc !== undefined;
  const work: CodeWork = {
    model,
    context,
    tools,
    cache,
    explored,
    namesGuards,
    controls: new Map(),
  };
  const reports: MutantReport[] = [];
  const errors: TaskError[] = [];
  const setting = lazySetting(work);
  for (const mutant of mutants) {
    if (tools.signal.aborted) break;
    tools.detail(mutant.row.id);
    const { report, errors: found } = await reported(mutant, tools, () =>
      judgeCode(work, mutant, setting),
    );
    reports.push(report);
    errors.push(...found);
  }
  return { ...nothing, mutants: reports, errors, line: lineOf(reports) };
}

type GraphAndFacts = Omit<Setting, 'binding'>;

// The graph is decoded once for all mutants of the model, and only if one of them is to run.
function lazySetting({ explored }: CodeWork): () => Promise<GraphAndFacts> {
  let made: Promise<GraphAndFacts> | undefined;
  const make = async (): Promise<GraphAndFacts> => {
    const { facts } = explored;
    const graph = await explored.graph();
    if (graph === undefined || facts === undefined) throw new Error('the graph is gone');
    return { graph, facts };
  };
  return () => (made ??= make());
}

async function judgeCode(
  work: CodeWork,
  mutant: Mutant,
  setting: () => Promise<GraphAndFacts>,
): Promise<Judged> {
  const { model, context, cache, explored } = work;
  const { binding } = model;
  if (binding === undefined) throw new Error(`${model.name} has no binding`);
  const { row } = mutant;
  const cachable = binding.closure.opaque === undefined && hasLockfile(context.root);
  const { hash, path } = binding;
  const parts = ['code-mutant', explored.key, hash, basename(path), context.surroundings];
  const run = (): Promise<MutantVerdict> =>
    withCodeMutant(
      {
        patch: row,
        file: resolve(context.root, row.file),
        root: context.root,
        closure: binding.closure,
        temporary: context.temporary,
      },
      async (entry) => judgeStaged(work, mutant, { ...(await setting()), entry }),
    );
  if (binding.closure.opaque !== undefined) await assertCopyPasses(work, mutant, await setting());
  if (!cachable) return { ...(await run()), cached: false };
  const isSame = (): boolean => isUnchanged(context.root, binding);
  const asked = JSON.stringify([context.seed, work.namesGuards, model.row.steps, row]);
  return remembered(cache, [...parts, asked], { run, isSame });
}

/** Code that reads more than it imports may fail for being a copy: then every mutant would seem killed. */
async function assertCopyPasses(
  work: CodeWork,
  mutant: Mutant,
  setting: GraphAndFacts,
): Promise<void> {
  const { model, context, controls } = work;
  const { property } = mutant.row;
  let control = controls.get(property);
  if (control === undefined) {
    const { root, temporary } = context;
    const { closure } = model.binding!;
    const staged = stageCode({ root, closure, replaced: new Map(), temporary });
    try {
      control = await judgeStaged({ ...work, namesGuards: false }, mutant, {
        ...setting,
        entry: staged.entry,
      });
    } finally {
      staged.dispose();
    }
    controls.set(property, control);
  }
  if (control.verdict === 'killed') throw copyFails(control.reason);
}

async function judgeStaged(
  work: CodeWork,
  { row }: Mutant,
  { entry, graph, facts }: GraphAndFacts & { readonly entry: string },
): Promise<MutantVerdict> {
  const begun = performance.now();
  const failure = await firstFailure(work, { entry, graph, facts }, row.property);
  const seconds = (performance.now() - begun) / 1_000;
  if (failure === undefined)
    return { verdict: 'survived', reason: `${row.property} found nothing`, seconds };
  const reason = firstLine(typeof failure === 'string' ? failure : failure.summary);
  if (!work.namesGuards) return { verdict: 'killed', reason, seconds };
  const breaks = typeof failure === 'string' ? undefined : await breachOf(work, failure);
  if (breaks === undefined) return { verdict: 'killed', reason, seconds, breaks: null };
  return { verdict: 'killed', reason: `${reason}: ${breachText(breaks)}`, seconds, breaks };
}

/** Of a history there are words alone. */
async function firstFailure(
  { model, context, tools }: CodeWork,
  { entry: path, graph, facts }: GraphAndFacts & { readonly entry: string },
  property: string,
): Promise<Failure | string | undefined> {
  const transpiled = join(context.temporary, 'transpiled');
  const binding = await loadAnyBinding(path, transpiled);
  if (property === 'history') {
    const options = { seed: context.seed, tools, stopAtFirst: true };
    return (await historiesOf(model.name, { graph, facts, binding }, options)).problems[0];
  }
  if (isRunning(binding)) {
    const setting = { graph, facts, binding, path, transpiled };
    const answer = await runningAnswer(setting, { model, context, tools, maxFailures: 1 });
    if (answer.verdict === 'unknown') throw new Error(`replay is inconclusive: ${answer.reason}`);
    return answer.failures[0]?.failure;
  }
  const options = { ...replayOptions({ graph, facts }), stopAfter: 1 };
  return replayGraph(graph, binding, options).failures[0];
}

function breachOf(work: CodeWork, failure: Failure): Promise<Breach | undefined> {
  const { module, libraryPaths = [], jar = {} } = tlcOptions(work);
  return brokenGuard(failure, { module, libraryPaths, jar, cfgText: readCfgText(work.model.cfg) });
}

function firstLine(text: string): string {
  return text.split('\n')[0] ?? '';
}
