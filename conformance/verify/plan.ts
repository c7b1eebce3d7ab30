/**
 * Which tasks a run has, and what it leaves out and why. What must hold: whatever the project
 * names and this run does not do is listed as skipped with a reason.
 */
import { basename } from 'node:path';
import type { Model, Mutant, Project } from '../model/project.ts';
import type { VerifyReport } from '../report/schemas/verifyReport.ts';
import { planCombinations } from './planCombinations.ts';
import { planHarnesses } from './planHarnesses.ts';
import { planProofs } from './planProofs.ts';
import type { Scheduled } from './schedule.ts';
import { longTier, requireSelection, whyNotSelected } from './selection.ts';
import { directoryOf, type Task } from './task.ts';

export interface PlanOptions {
  readonly tier: 'fast' | 'long';
  /** Models whose name or room holds this text, and the mutants they kill. */
  readonly only?: string;
  readonly isTierExplicit?: boolean;
  readonly java: boolean;
}

export interface Plan {
  readonly tasks: readonly Scheduled<Task>[];
  readonly skipped: VerifyReport['skipped'];
}

export function plan(project: Project, options: PlanOptions): Plan {
  const checks = [
    ...project.models,
    ...project.proofs,
    ...project.combinations,
    ...project.harnesses,
  ];
  requireSelection(checks, options);
  const chosen = project.models.filter((model) => whyNotSelected(model, options) === undefined);
  const names = new Set(chosen.map(({ name }) => name));
  const mutants = project.mutants.filter(({ model }) => names.has(model.name));
  // A mutant's control runs too, else its killing would prove nothing.
  for (const { control } of mutants) names.add(control.name);
  const models = project.models.filter(({ name }) => names.has(name));
  const proofs = planProofs(project.proofs, options);
  const combinations = planCombinations(project, options);
  const specMutants = options.java
    ? specMutantTasks(project, mutants, options.tier === 'long')
    : [];
  const harnesses = planHarnesses(project, options, specMutants);
  const tasks = [
    ...combinations.tasks,
    ...harnesses.tasks,
    ...proofs.tasks,
    ...models.map((model) => modelTask(model, mutants)),
    ...codeMutantTasks(mutants, options.tier === 'long'),
    ...specMutants,
    ...(options.java ? [knownBadTask()] : []),
  ];
  return {
    tasks: inConfigOrder(tasks, checks),
    skipped: [
      ...leftOut(project, { names, mutants, options }),
      ...proofs.skipped,
      ...combinations.skipped,
      ...harnesses.skipped,
    ],
  };
}

/** Results arrive protocol by protocol, so the config decides what a user sees first. */
function inConfigOrder(
  tasks: readonly Scheduled<Task>[],
  checks: readonly { readonly room: string }[],
): Scheduled<Task>[] {
  const directories = [...new Set(checks.map(({ room }) => room))];
  return tasks.map((scheduled) => {
    const directory = directoryOf(scheduled.task);
    const rank = directory === undefined ? directories.length : directories.indexOf(directory);
    return { ...scheduled, rank };
  });
}

const isSpec = ({ kind }: Mutant): boolean => kind === 'spec';

// Seconds where the table says them, else a guess from the states TLC generates.
function costOf({ row }: Model): number {
  const { expect, simulate, guided } = row;
  if (row.mode === 'guided') return 1 + (row.seconds ?? guided?.seconds ?? 10);
  const guess =
    row.mode === 'simulate'
      ? ((simulate?.num ?? 0) * (simulate?.depth ?? 0)) / 20_000
      : (expect.generated ?? (expect.distinct ?? 0) * 4) / 20_000;
  return 1 + (row.seconds ?? guess * (row.mode === 'liveness' ? 3 : 1));
}

function modelTask(model: Model, mutants: readonly Mutant[]): Scheduled<Task> {
  const hasSpecMutants = mutants.some((each) => isSpec(each) && each.model.name === model.name);
  const task: Task = { kind: 'model', name: model.name, model, hasSpecMutants };
  // Models go before mutants: what waits for their graphs then never waits long.
  return { task, id: model.name, cost: 1_000 + costOf(model), ...subjectsOf(model) };
}

/** One task already uses all the subjects that a running binding allows. */
function subjectsOf({ binding, exec }: Model): { uses?: string } {
  if (exec !== undefined) return { uses: exec };
  return binding?.isRunning === true ? { uses: binding.path } : {};
}

/** They wait for their models, on which the engine must first agree with TLC. */
function specMutantTasks(
  project: Project,
  mutants: readonly Mutant[],
  isLong: boolean,
): Scheduled<Task>[] {
  const groups = new Map<string, Mutant[]>();
  for (const mutant of mutants.filter(isSpec)) {
    const { row, model } = mutant;
    const isOwn = model.row.mode === 'liveness';
    const key = isOwn ? `${row.id} ${row.file} ${model.name}` : model.module;
    groups.set(key, [...(groups.get(key) ?? []), mutant]);
  }
  return [...groups].map(([id, list]) => {
    const [{ row, model }] = list as [Mutant];
    const isOwn = model.row.mode === 'liveness';
    const name = isOwn
      ? `${row.id} in ${model.name}`
      : `spec mutants of ${basename(model.module, '.tla')}`;
    const cost = isOwn ? costOf(model) / 2 : 3_000 - list.length;
    const after = list.map((mutant) => mutant.model.name);
    const keepsCounterexamples = project.harnesses.some(({ room }) => room === model.room);
    const task: Task = { kind: 'spec-mutants', name, mutants: list, isLong, keepsCounterexamples };
    return { task, id, cost, after };
  });
}

function codeMutantTasks(mutants: readonly Mutant[], isLong: boolean): Scheduled<Task>[] {
  const byModel = new Map<Model, Mutant[]>();
  for (const mutant of mutants) {
    if (isSpec(mutant)) continue;
    byModel.set(mutant.model, [...(byModel.get(mutant.model) ?? []), mutant]);
  }
  return [...byModel].map(([model, list]) => {
    const name = `code mutants of ${model.name}`;
    return {
      task: { kind: 'code-mutants', name, model, mutants: list, isLong },
      id: name,
      cost: list.length,
      after: model.name,
      ...subjectsOf(model),
    };
  });
}

function knownBadTask(): Scheduled<Task> {
  return { task: { kind: 'known-bad', name: 'known-bad cases' }, id: 'known-bad', cost: 1 };
}

interface LeftOut {
  readonly names: ReadonlySet<string>;
  readonly mutants: readonly Mutant[];
  readonly options: PlanOptions;
}

function leftOut(project: Project, { names, mutants, options }: LeftOut): VerifyReport['skipped'] {
  const skipped: VerifyReport['skipped'] = [];
  const reasonFor = (model: Model): string => whyNotSelected(model, options) ?? longTier;
  for (const model of project.models) {
    if (!names.has(model.name)) skipped.push({ what: model.name, reason: reasonFor(model) });
  }
  for (const mutant of project.mutants) {
    if (mutants.includes(mutant)) continue;
    const reason = reasonFor(mutant.model);
    skipped.push({ what: `mutant ${mutant.row.id} (${mutant.row.file})`, reason });
  }
  const specMutants = mutants.filter(isSpec);
  if (!options.java && specMutants.length > 0) {
    const what = `${specMutants.length} spec mutants`;
    skipped.push({ what, reason: 'no Java: TLC runs them' });
  }
  return skipped;
}
