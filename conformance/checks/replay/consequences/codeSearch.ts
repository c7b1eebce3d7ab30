/**
 * Searches pure code alone for what its divergence from the model can do: violate an invariant or an
 * action property, or show clients a history that is not linearizable.
 *
 * The search is breadth-first, and calls every action in every state, whether or not the model allows
 * it. It starts from the code's initial states, because the shortest divergence may lead to nothing,
 * and because a history includes the calls before it. It keeps the cfg's constraints, without which its
 * budget would end before the divergence.
 *
 * Invariants:
 * - Each reported path is a shortest one to its kind of finding.
 * - Code that throws or blocks ends a path or the search, and is no finding.
 */
import { setImmediate } from 'node:timers/promises';
import { groupBy } from '../../../base/collections/groupBy.ts';
import { runWithin, TimeLimitError } from '../../../base/userCode/watchdog.ts';
import { historyOf, type HistoryEvent } from '../../../project/binding/operation.ts';
import type { Consequences, Skip, ViolatingPath } from '../../../results/replay/consequences.ts';
import { checkRunHistory, violationView } from '../../linearize/historyView.ts';
import { historyTimeUnit } from '../histories.ts';
import type { PureReplayContext } from '../pure/pureReplayContext.ts';
import { stateKey } from '../pure/replayGraph.ts';
import { seal } from '../pure/seal.ts';
import { ClientHistory } from './clientHistory.ts';
import { describePath, type Arrival } from './codePath.ts';
import { firstLineOf, type Formulas } from './formulas.ts';

/** About ten seconds on triad's Paxos. The deepest finding among its seeded mutants needs nearly as many. */
export const statesMax = 10_000;
/** These only guard against slow or blocking code. The result says when one has ended the search. */
const searchMsMax = 30_000;
const batchMsMax = 5_000;
/** Guarding against blocking code costs more than a state, so it covers several. */
const statesPerBatch = 16;

const nothingToSeek = 'it has no invariant, action property or history to check';

/** A bound that only the spec enforces violates nothing else, so the search goes on past such a formula. */
const isTypeInvariant = (name: string): boolean => /type/i.test(name);

interface Visit extends Arrival {
  /** Dropped once the visit is expanded. */
  state: unknown;
  readonly history: ClientHistory;
  /** Equal for visits that have the same future. */
  readonly key: string;
  readonly depth: number;
}

type Ending = Pick<Consequences, 'end' | 'reason'>;

export class CodeSearch {
  readonly #context: PureReplayContext<unknown>;
  readonly #formulas: Formulas;
  readonly #queue: Visit[] = [];
  /** The keys of the visits that were judged as states. */
  readonly #seen = new Set<string>();
  /** The properties whose violation would still be news. */
  readonly #wanted: Set<string>;
  readonly #violations: ViolatingPath[] = [];
  /** The first exception of each action. */
  readonly #errorByAction = new Map<string, string>();
  #illegalVisit: Visit | undefined;
  /** The number of visits in the queue whose successors have all been judged. */
  #expandedCount = 0;
  /** What the code is doing, in case it blocks. */
  #activity = 'init';

  constructor(context: PureReplayContext<unknown>, formulas: Formulas) {
    this.#context = context;
    this.#formulas = formulas;
    this.#wanted = new Set(formulas.checked);
  }

  async run(signal: AbortSignal, onProgress?: (states: number) => void): Promise<Consequences> {
    const ending = await this.#search(signal, onProgress).catch((error: unknown): Ending => {
      return { end: 'stopped', reason: firstLineOf(error) };
    });
    const deepest = this.#queue[this.#expandedCount] ?? this.#queue.at(-1);
    return {
      ...ending,
      states: this.#seen.size,
      depth: deepest?.depth ?? 0,
      unviolated: [...this.#wanted].filter((name) => this.#formulas.checked.includes(name)),
      hasHistories: this.#context.binding.history !== undefined,
      skipped: [...this.#formulas.skipped, ...this.#skippedActions()],
      violations: this.#violations,
      ...(this.#illegalVisit && (await this.#describeHistory(this.#illegalVisit))),
    };
  }

  async #search(signal: AbortSignal, onProgress?: (states: number) => void): Promise<Ending> {
    if (this.#hasFoundAll) return { end: 'stopped', reason: nothingToSeek };
    const deadlineMs = performance.now() + searchMsMax;
    for (const visit of this.#guarded(() => this.#initialVisits())) this.#judge(visit);
    while (this.#expandedCount < this.#queue.length) {
      const batch = this.#queue.slice(this.#expandedCount, this.#expandedCount + statesPerBatch);
      for (const successors of this.#guarded(() => batch.map((each) => this.#expand(each)))) {
        if (this.#hasFoundAll) return { end: 'found' };
        if (this.#seen.size >= statesMax) return { end: 'budget' };
        for (const visit of successors) this.#judge(visit);
        this.#expandedCount += 1;
      }
      onProgress?.(this.#seen.size);
      // Lets a request to stop arrive.
      await setImmediate();
      if (signal.aborted) return { end: 'stopped', reason: 'the run was stopped' };
      if (performance.now() > deadlineMs)
        return { end: 'stopped', reason: `it took more than ${searchMsMax / 1000} s` };
    }
    return { end: this.#hasFoundAll ? 'found' : 'exhausted' };
  }

  get #hasFoundAll(): boolean {
    const lacksHistory = this.#context.binding.history !== undefined && !this.#illegalVisit;
    return this.#wanted.size === 0 && !lacksHistory;
  }

  /** The engine must not run in here: an interruption could corrupt the values that its thread shares. */
  #guarded<T>(work: () => T): T {
    const blocked = (): Error =>
      new TimeLimitError(`the code blocked for ${batchMsMax / 1000} s, in ${this.#activity}`);
    return runWithin(batchMsMax, work, blocked);
  }

  #initialVisits(): Visit[] {
    const history = ClientHistory.empty();
    return this.#context.initialStates().map((state) => this.#visitOf(state, history, 0));
  }

  #expand(from: Visit): Visit[] {
    const { graph, invoker, reader, binding } = this.#context;
    const { state: before } = from;
    const successors: Visit[] = [];
    from.state = undefined;
    seal(before);
    reader.prepareStepsFrom(before);
    for (const [label, { action }] of graph.labels.entries()) {
      this.#activity = action;
      try {
        invoker.visitResults(before, label, (after, choice) => {
          const events = binding.history?.(action, invoker.argsOf(label), before, after, choice);
          const history = from.history.followedBy([events ?? []].flat() as HistoryEvent[]);
          const visit = this.#visitOf(after, history, from.depth + 1);
          successors.push({ ...visit, step: { from, label, choice } });
        });
      } catch (error) {
        if (!this.#errorByAction.has(action)) this.#errorByAction.set(action, firstLineOf(error));
      }
    }
    return successors;
  }

  #visitOf(state: unknown, history: ClientHistory, depth: number): Visit {
    const row = new Int32Array(this.#context.width).fill(-1);
    this.#context.reader.readState(state, row);
    const key = `${history.id} ${row.join()} ${this.#keyBeyondView(state)}`;
    return { state, row, history, depth, key };
  }

  /** Tells apart the states that have the same view. With `decode`, the view determines the state. */
  #keyBeyondView(state: unknown): string {
    const { binding } = this.#context;
    if (binding.decode !== undefined && (binding.hidden ?? []).length === 0) return '';
    return stateKey(binding, state);
  }

  #judge(visit: Visit): void {
    const isNew = !this.#seen.has(visit.key);
    const step = { before: visit.step?.from.row, after: visit.row };
    const judgement = this.#formulas.judge(step, isNew, this.#wanted);
    if (judgement.violated.length > 0) this.#noteViolation(visit, judgement.violated);
    if (visit.history.isViolation) this.#illegalVisit ??= visit;
    // Another step may lead to the same state, and be allowed.
    if (!isNew || !judgement.isStepAllowed) return;
    this.#seen.add(visit.key);
    if (judgement.isStateAllowed) this.#queue.push(visit);
  }

  #noteViolation(visit: Visit, properties: readonly string[]): void {
    this.#violations.push({ properties, ...describePath(this.#context, visit) });
    const isOnlyTypes = properties.every(isTypeInvariant);
    for (const name of this.#wanted)
      if (!isOnlyTypes || isTypeInvariant(name)) this.#wanted.delete(name);
  }

  #skippedActions(): Skip[] {
    const { ignored = [] } = this.#context.binding;
    const byError = groupBy([...this.#errorByAction], ([, message]) => message);
    return [
      ...(ignored.length > 0 ? [{ names: ignored, reason: 'ignored by the binding' }] : []),
      ...Array.from(byError, ([message, entries]) => ({
        names: entries.map(([action]) => action),
        reason: `failed in some states: ${message}`,
      })),
    ];
  }

  async #describeHistory(visit: Visit): Promise<Pick<Consequences, 'history' | 'timeline'>> {
    const operations = historyOf(visit.history.events);
    const result = checkRunHistory(operations);
    const { reason = '', operationsInvolved = operations } = result;
    const involved = operationsInvolved.map(({ invoke }) =>
      operations.findIndex((each) => each.invoke === invoke),
    );
    const title = `What clients can see of ${this.#context.binding.name}`;
    return {
      history: { ...describePath(this.#context, visit), operations, involved, reason },
      timeline: await violationView(title, operations, result, historyTimeUnit),
    };
  }
}
