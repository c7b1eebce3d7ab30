/**
 * Implements `verify --bail`. A failure is a violation, a surviving mutant, a missed negative control or
 * an error. An inconclusive check is none, because a later one may still find a bug.
 *
 * Invariant: a run that has left a task unfinished has a fatal gap, so it can never pass.
 */
import { counted } from '../../base/text/quantities.ts';
import { verdictBeforePolicy } from '../../base/verdict/conclude.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { BailReport } from '../../results/schemas/verifyReport.ts';
import { checksOf } from '../../results/verify/protocolChecks.ts';
import { directoryOf, type Task, type TaskResult } from './task.ts';

export class Bail {
  readonly #controller = new AbortController();
  readonly #finished = new Set<Task>();
  readonly #passedChecks = new Set<string>();
  #failedTask: Task | undefined;

  /** Aborted at the first failure. The results of tasks that end after that are discarded. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** `failsProtocol` says that the result has completed a protocol which fails as a whole. */
  add(task: Task, result: TaskResult, failsProtocol: boolean): void {
    this.#finished.add(task);
    for (const { name, verdict } of checksOf(result))
      if (verdict === 'ok') this.#passedChecks.add(name);
    if (!failsProtocol && !isFailure(result, this.#passedChecks)) return;
    this.#failedTask = task;
    this.#controller.abort();
  }

  /** Undefined if there was no failure, or if it was that of the last task. */
  report(tasks: readonly Task[]): BailReport | undefined {
    const unfinished = tasks
      .filter((task) => !this.#finished.has(task))
      .map((task) => ({ name: task.name, room: directoryOf(task), checks: checkNamesOf(task) }));
    if (this.#failedTask === undefined || unfinished.length === 0) return undefined;
    return { after: this.#failedTask.name, unfinished };
  }
}

function checkNamesOf(task: Task): string[] {
  switch (task.kind) {
    case 'spec-mutants':
    case 'code-mutants':
      return [...new Set(task.mutants.map(({ model }) => model.name))];
    case 'sample':
      return task.models.map(({ name }) => name);
    case 'cluster':
      return [task.cluster.name];
    case 'negative-controls':
      return [];
    default:
      return [task.name];
  }
}

function isFailure(result: TaskResult, passedChecks: ReadonlySet<string>): boolean {
  const { findings, errors, mutants, negativeControls } = result;
  const verdicts = checksOf(result).map(({ verdict }) => verdict);
  return (
    verdicts.includes('violation') ||
    (findings !== undefined && ['violation', 'error'].includes(verdictBeforePolicy(findings))) ||
    errors.some(({ exit }) => exit !== 'inconclusive') ||
    mutants.some(({ verdict }) => verdict === 'survived') ||
    // Otherwise an inconclusive model or task has kept the mutant from being judged.
    (errors.length === 0 &&
      mutants.some(({ verdict, model }) => verdict === 'error' && passedChecks.has(model))) ||
    negativeControls.some(({ rejected }) => !rejected)
  );
}

export function bailGaps(bail: BailReport | undefined): Gap[] {
  if (bail === undefined) return [];
  const text = `--bail ended the run after ${bail.after}, and left ${counted(bail.unfinished.length, 'task')} unfinished`;
  return [
    gap('unfinished', text, {
      next: 'Correct the failure, or run without --bail. --verbose lists these tasks.',
    }),
  ];
}
