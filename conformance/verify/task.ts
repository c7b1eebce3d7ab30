/**
 * What a worker of the main job is asked and what it answers. Plain data: both cross from
 * one thread to another.
 */
import type { CombinationsRequest } from '../combinations/checkCombinations.ts';
import type { HarnessRequest } from '../harness/runHarness.ts';
import type { DeclaredProof } from '../model/declaredProof.ts';
import type { Model, Mutant } from '../model/project.ts';
import type { TaskError } from '../model/runContext.ts';
import type { MutantRow } from '../model/tables.ts';
import { taskError } from '../model/taskError.ts';
import { notJudged } from '../mutate/judge/verdict.ts';
import type { NegativeControl } from '../replay/negativeControls.ts';
import type { CombinationsReport } from '../report/schemas/combinationsReport.ts';
import type { HarnessReport } from '../report/schemas/harnessReport.ts';
import type { ModelReport, MutantReport, VerifiedProof } from '../report/schemas/verifyReport.ts';
import type { VerifyPictures } from '../report/verifyOutcome.ts';

export interface ModelTask {
  readonly kind: 'model';
  readonly name: string;
  readonly model: Model;
  /** The engine must search all of the model before it may kill them. */
  readonly hasSpecMutants?: boolean;
}

/** Spec mutants whose models have one root module: SANY reads it once for all. */
export interface SpecMutantsTask {
  readonly kind: 'spec-mutants';
  readonly name: string;
  readonly mutants: readonly Mutant[];
  /** TLC judges all of them too, not a tenth. */
  readonly isLong: boolean;
  /** A harness will follow their counterexamples, so they are cached. */
  readonly keepsCounterexamples: boolean;
}

/** All code mutants that one model kills: they share its graph. */
export interface CodeMutantsTask {
  readonly kind: 'code-mutants';
  readonly name: string;
  readonly model: Model;
  readonly mutants: readonly Mutant[];
  /** Each is told with the conjunct that it breaks: that costs a compilation of the spec. */
  readonly isLong: boolean;
}

export interface CombinationsTask extends CombinationsRequest {
  readonly kind: 'combinations';
  readonly name: string;
}

export interface HarnessTask extends HarnessRequest {
  readonly kind: 'harness';
  readonly name: string;
}

export interface ProofTask {
  readonly kind: 'proof';
  readonly name: string;
  readonly proof: DeclaredProof;
  /** The proof's mutants in the chosen tier. */
  readonly mutants: readonly MutantRow[];
}

/** The checks themselves, shown something wrong. */
interface KnownBadTask {
  readonly kind: 'known-bad';
  readonly name: string;
}

export type Task =
  | ModelTask
  | SpecMutantsTask
  | CodeMutantsTask
  | CombinationsTask
  | HarnessTask
  | ProofTask
  | KnownBadTask;

/** The spec directory that a task checks. The known-bad cases belong to none. */
export function directoryOf(task: Task): string | undefined {
  if (task.kind === 'known-bad') return undefined;
  if (task.kind === 'combinations') return task.entry.room;
  if (task.kind === 'harness') return task.harness.room;
  if (task.kind === 'proof') return task.proof.room;
  return task.kind === 'spec-mutants' ? task.mutants[0]?.model.room : task.model.room;
}

export interface TaskResult {
  readonly models: readonly ModelReport[];
  readonly combinations?: readonly CombinationsReport[];
  readonly harnesses?: readonly HarnessReport[];
  readonly proofs?: readonly VerifiedProof[];
  readonly mutants: readonly MutantReport[];
  readonly knownBad: readonly NegativeControl[];
  readonly skipped: readonly { readonly what: string; readonly reason: string }[];
  readonly errors: readonly TaskError[];
  /** For the report: graphs, counterexamples, timelines. */
  readonly pictures: VerifyPictures;
  /** One line for the progress. */
  readonly line: string;
}

export const noPictures: VerifyPictures = { graphs: [], counterexamples: [], histories: [] };

export const nothing: TaskResult = {
  models: [],
  mutants: [],
  knownBad: [],
  skipped: [],
  errors: [],
  pictures: noPictures,
  line: '',
};

/** The report of a model before anything has run. */
export function emptyReport({
  name,
  room,
  row,
}: Pick<Model, 'name' | 'room' | 'row'>): ModelReport {
  return {
    name,
    room,
    mode: row.mode,
    verdict: 'ok',
    source: 'none',
    modelChecked: false,
    cached: false,
    distinct: 0,
    generated: 0,
    depth: 0,
    seconds: 0,
    edges: 0,
    replayed: 0,
    replaySeconds: 0,
    actions: [],
    behaviours: 0,
    histories: 0,
    problems: [],
  };
}

/** The result of a task whose model did not pass. */
export function unjudged(task: CodeMutantsTask, report: ModelReport | undefined): TaskResult {
  const mutants = notJudged(task.mutants, report?.verdict ?? 'not run');
  const skipped = mutants
    .filter(({ verdict }) => verdict === 'skipped')
    .map(({ id, file, reason }) => ({ what: `mutant ${id} (${file})`, reason }));
  return { ...nothing, mutants, skipped, line: `not judged: ${mutants[0]?.reason}` };
}

export function errorResult(task: Task, error: unknown): TaskResult {
  const failed = taskError(task.name, error);
  return { ...nothing, errors: [failed], line: failed.message.split('\n')[0] ?? '' };
}
