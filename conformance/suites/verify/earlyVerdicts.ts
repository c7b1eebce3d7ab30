/**
 * Judges each protocol as soon as its own tasks have ended, with the code that judges the whole run.
 *
 * Such a verdict holds only so far. The harness of another protocol may yet count a failed run under
 * this one, and a negative control may yet show that no check can be trusted. A protocol is
 * therefore reported again whenever its verdict changes.
 */
import { attempt } from '../../base/errors/attempt.ts';
import {
  checksByDirectory,
  titleOf,
  type ProtocolChecks,
} from '../../results/verify/protocolChecks.ts';
import { summarize, type SummaryInput } from './summary.ts';
import { directoryOf, type Task, type TaskResult } from './task.ts';

/** What the summary needs that is known before any task has run. */
type PlannedRun = Omit<SummaryInput, 'results' | 'interrupted' | 'environment' | 'seconds'>;

export interface EarlyVerdict {
  readonly title: string;
  readonly row: ProtocolChecks;
  /** The verdict that this one replaces. */
  readonly previous: string | undefined;
}

export class EarlyVerdicts {
  readonly #run: PlannedRun;
  /** Empty if there is only one protocol, whose verdict is that of the run. */
  readonly #protocols = new Map<Task, string>();
  readonly #results = new Map<Task, TaskResult>();
  /** Keyed by title. */
  readonly #verdicts = new Map<string, string>();

  constructor(run: PlannedRun, tasks: readonly Task[]) {
    this.#run = run;
    for (const task of tasks) {
      const directory = directoryOf(task);
      if (directory !== undefined) this.#protocols.set(task, this.#titleOf(directory));
    }
    if (new Set(this.#protocols.values()).size === 1) this.#protocols.clear();
  }

  /** The title of the task's protocol, in a run of several. */
  protocolOf(task: Task): string | undefined {
    return this.#protocols.get(task);
  }

  /** Takes the result of a task that was not interrupted. Returns the new and changed verdicts. */
  add(task: Task, result: TaskResult): EarlyVerdict[] {
    this.#results.set(task, { ...result, directory: directoryOf(task) });
    const ended = this.#endedProtocols();
    // Half of a protocol would seem to fail, by an action that only its other models reach.
    const canBeJudged = (each: Task): boolean => {
      const title = this.protocolOf(each);
      return title === undefined || ended.has(title) || each.kind === 'harness';
    };
    if (ended.size === 0 || !canBeJudged(task)) return [];
    const results = [...this.#results].flatMap(([each, own]) => (canBeJudged(each) ? own : []));
    const changes: EarlyVerdict[] = [];
    for (const row of this.#rowsOf(results)) {
      const title = this.#titleOf(row.name);
      const previous = this.#verdicts.get(title);
      const isReady = this.#protocolsNeededBy(title).every((each) => ended.has(each));
      if (!isReady || previous === row.verdict) continue;
      this.#verdicts.set(title, row.verdict);
      changes.push({ title, row, previous });
    }
    return changes;
  }

  #titleOf(directory: string): string {
    return titleOf({ titles: Object.fromEntries(this.#run.titles) }, directory);
  }

  #endedProtocols(): Set<string> {
    const ended = new Set(this.#protocols.values());
    for (const [task, title] of this.#protocols) {
      if (!this.#results.has(task)) ended.delete(title);
    }
    return ended;
  }

  /** A mutant's control may belong to another protocol, and so may the task that judges it. */
  #protocolsNeededBy(title: string): string[] {
    const needed = [title];
    for (const [task, owner] of this.#protocols) {
      if (task.kind !== 'spec-mutants' && task.kind !== 'code-mutants') continue;
      for (const { model, control } of task.mutants) {
        if (this.#titleOf(model.specDirectory) === title)
          needed.push(owner, this.#titleOf(control.specDirectory));
      }
    }
    return needed;
  }

  #rowsOf(results: readonly TaskResult[]): ProtocolChecks[] {
    // No row depends on the environment or the time.
    const environment = { java: null, tlc: null, node: process.versions.node };
    const run = { ...this.#run, results, interrupted: false, environment, seconds: 0 };
    // The summary reads the user's files, which may be gone. The final one reports that, when no
    // task is running any more.
    return attempt(() => checksByDirectory(summarize(run))) ?? [];
  }
}
