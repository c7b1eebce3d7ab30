/**
 * Behaviours run through the code, and what their clients saw checked for linearizability:
 * tours that take every edge of a graph, or TLC's random walks through larger models. What
 * must hold: no behaviour, or none with an operation, is a failure, and `unknown` is no pass.
 */
import type { Trace } from '../graph/traces/simulation.ts';
import { edgeTours, pathTree } from '../graph/tour.ts';
import { kv } from '../history/models/kv.ts';
import type { HistoryResult } from '../history/linearizability.ts';
import { checkLinearizable } from '../history/linearizability.ts';
import type { Operation } from '../history/operation.ts';
import { historyOf } from '../history/operation.ts';
import { BehaviourRunner, lineOf } from './pure/behaviours.ts';
import type { BehaviourOptions } from './pure/behaviours.ts';
import { closing } from './running/closing.ts';
import { type PathResult, runPath } from './running/pathRun.ts';
import { refuseSimulationIfRefining } from './running/refining.ts';
import { RunningContext } from './running/runningContext.ts';
import type { ShownHistory } from '../report/reportPage.ts';
import { UsageError } from '../sources/usageError.ts';
import type { TlaValue } from '../value/value.ts';
import type { AnyBinding, AnyRunningBinding } from '../binding/loadBinding.ts';
import { isRunning, loadAnyBinding } from '../binding/loadBinding.ts';
import { modelBehaviours, projectModel } from '../check/modelGraph.ts';
import type { Model } from '../model/project.ts';
import type { Setting } from './replayModel.ts';
import { replayOptions } from './replayModel.ts';
import type { NegativeControl } from './negativeControls.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';

export interface Histories {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly behaviours: number;
  /** Behaviours in which a client called. */
  readonly histories: number;
  readonly operations: number;
  readonly seconds: number;
  readonly problems: readonly string[];
  readonly knownBad: readonly NegativeControl[];
  /** Timelines of the violations. */
  readonly shown: readonly ShownHistory[];
  /** Of TLC and SANY, where TLC made the behaviours. */
  readonly warnings?: readonly string[];
}

interface HistoriesOptions {
  readonly seed: number;
  readonly tools: TaskTools;
  /** One problem is enough: the judging of a mutant. */
  readonly stopAtFirst?: boolean;
}

/** Tours a little longer than the graph is deep: many, and each goes far. */
const tourLengthMin = 30;
const tourBeyondDepth = 10;
const problemsMax = 5;
/** Of one history; these are short, so reaching it is news. */
const historyStepsMax = 5_000_000;

export async function historiesOf(
  model: string,
  setting: Omit<Setting, 'binding'> & { readonly binding: AnyBinding | AnyRunningBinding },
  options: HistoriesOptions,
): Promise<Histories> {
  const { graph, binding } = setting;
  const deepest = pathTree(graph).depth.reduce((a, b) => Math.max(a, b), 0);
  const maxLength = Math.max(tourLengthMin, deepest + tourBeyondDepth);
  const tours = edgeTours(graph, { maxLength, seed: options.seed });
  const given = { ...replayOptions(setting), labels: graph.labels };
  const checking = new Checking(model, options);
  const begun = performance.now();
  if (isRunning(binding)) {
    const world = new RunningContext(graph, binding, { ...given, offers: false });
    await closing(binding, () => checking.takeAll(tours, (path) => runPath(world, path)));
  } else {
    const runner = new BehaviourRunner(graph, binding, given);
    await checking.takeAll(tours, (path) => runner.runTour(graph, path));
  }
  return checking.result((performance.now() - begun) / 1_000);
}

/** Lets a message through that ends the run. */
function pause(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export async function simulatedHistories(o: {
  readonly model: Model;
  readonly context: RunContext;
  readonly tools: TaskTools;
}): Promise<Histories> {
  const { model, context, tools } = o;
  const { simulate: walks } = model.row;
  if (walks === undefined || model.binding === undefined) {
    const next = 'Add simulate: { num, depth, seed } to its row in models.json.';
    throw new UsageError('no-simulation', `${model.name} does not say what to simulate`, next);
  }
  const binding = await loadAnyBinding(model.binding.path, context.transpiled);
  refuseSimulationIfRefining(binding);
  const { traces, facts } = await modelBehaviours(...projectModel(o), walks);
  const { constants, parameterNames, seconds, warnings = [] } = facts;
  const runner = runnerOf(traces[0]!, binding, { constants, parameterNames });
  const checking = new Checking(model.name, { seed: context.seed, tools });
  await closing(binding, () => checking.takeAll(traces, runner));
  return { ...checking.result(seconds), warnings };
}

function runnerOf(
  first: Trace,
  binding: AnyBinding | AnyRunningBinding,
  given: {
    readonly constants: Readonly<Record<string, string>>;
    readonly parameterNames: BehaviourOptions['parameterNames'];
  },
): Run<Trace> {
  const { values } = first;
  const constants: Record<string, TlaValue> = {};
  for (const [name, text] of Object.entries(given.constants)) {
    constants[name] = values.value(values.parse(text));
  }
  if (isRunning(binding)) {
    const world = new RunningContext(lineOf(first), binding, { ...given, constants });
    return (trace) => {
      const edges = Int32Array.from({ length: trace.length - 1 }, (_, i) => i);
      return runPath(world.onTrace(trace), { start: 0, edges });
    };
  }
  const runner = new BehaviourRunner(first, binding, { ...given, constants });
  return (trace) => runner.run(trace);
}

type Ran = Pick<PathResult, 'events'> & {
  readonly verdict?: string;
  readonly failure?: { readonly text: string } | undefined;
};
type Run<Behaviour> = (behaviour: Behaviour) => Ran | Promise<Ran>;

/** Runs and checks one behaviour after the other, and keeps what is to be reported. */
class Checking {
  behaviours = 0;
  private readonly model: string;
  private readonly options: HistoriesOptions;
  private histories = 0;
  private operations = 0;
  private violations = 0;
  private unknowns = 0;
  private readonly problems: string[] = [];
  private readonly shown: ShownHistory[] = [];
  private readable: readonly Operation[] | undefined;

  constructor(model: string, options: HistoriesOptions) {
    this.model = model;
    this.options = options;
  }

  async takeAll<Behaviour>(behaviours: Iterable<Behaviour>, run: Run<Behaviour>): Promise<void> {
    for (const behaviour of behaviours) {
      if (!(await this.take(await run(behaviour)))) return;
      if (this.behaviours % 500 === 0) await pause();
    }
  }

  /** False: enough was seen. */
  private async take({ events, failure, verdict }: Ran): Promise<boolean> {
    this.behaviours += 1;
    if (verdict === 'unknown') this.unknowns += 1;
    if (failure !== undefined) this.violated(failure.text);
    const operations = historyOf(events);
    if (operations.length > 0) await this.check(operations);
    if (this.behaviours % 500 === 0) {
      this.options.tools.detail(`${this.behaviours} behaviours, ${this.histories} histories`);
    }
    const enough = this.options.stopAtFirst === true ? 1 : problemsMax;
    return this.violations < enough && !this.options.tools.signal.aborted;
  }

  private async check(operations: readonly Operation[]): Promise<void> {
    this.histories += 1;
    this.operations += operations.length;
    this.readable ??= operations.some(isRead) ? operations : undefined;
    const checked = checkLinearizable(operations, kv, { maxSteps: historyStepsMax });
    if (checked.verdict === 'violation') {
      const involved = checked.operationsInvolved ?? operations;
      const shown = involved.map((operation) => JSON.stringify(operation));
      await this.show(operations, checked);
      this.violated(['history is not linearizable', checked.reason ?? '', ...shown].join('\n'));
    }
    if (checked.verdict === 'unknown') this.unknowns += 1;
  }

  private async show(operations: readonly Operation[], checked: HistoryResult): Promise<void> {
    const { timelineHtml } = await import('../history/timeline/timelineHtml.tsx');
    const title = `${this.model}, behaviour ${this.behaviours}`;
    const timeline = timelineHtml(operations, checked, { title, model: kv });
    const { verdict, reason } = checked;
    this.shown.push({ title, verdict, ...(reason === undefined ? {} : { reason }), timeline });
  }

  private violated(problem: string): void {
    this.violations += 1;
    this.problems.push(`behaviour ${this.behaviours} (seed ${this.options.seed}): ${problem}`);
  }

  result(seconds: number): Histories {
    const problems = [...this.problems];
    if (this.unknowns > 0) problems.push(`${this.unknowns} histories could not be decided`);
    const { behaviours, histories, operations } = this;
    if (histories === 0) problems.push(`no history among ${behaviours} behaviours`);
    const failed = this.violations > 0 || histories === 0;
    const verdict = failed ? 'violation' : this.unknowns > 0 ? 'unknown' : 'ok';
    const knownBad = failed ? [] : this.knownBad();
    return {
      verdict,
      behaviours,
      histories,
      operations,
      seconds,
      problems,
      knownBad,
      shown: this.shown,
    };
  }

  // The first read of a real history, told to have seen what nobody wrote.
  private knownBad(): NegativeControl[] {
    if (this.readable === undefined) return [];
    const at = this.readable.findIndex(isRead);
    const spoilt = this.readable.map((operation, index) =>
      index === at ? { ...operation, result: 'what nobody wrote' } : operation,
    );
    const rejected = checkLinearizable(spoilt, kv).verdict === 'violation';
    const what = `${this.model} with a read of what nobody wrote`;
    return [{ check: 'history', what, rejected }];
  }
}

function isRead({ op, status, eventual }: Operation): boolean {
  return op === 'get' && status === 'ok' && eventual !== true;
}
