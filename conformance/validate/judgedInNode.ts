// Validates recorded runs with the engine, without a JVM. A run that the engine does not accept goes to TLC,
// which explains a rejection but cannot overrule it: if TLC accepts that run, the result is inconclusive.

import { loadProgram } from '../engine/loadProgram.ts';
import type { Program } from '../engine/program.ts';
import { isEndless, isForTlc } from '../engine/refused.ts';
import { inTurns, type Limits } from '../engine/turns.ts';
import { falseAssumption } from '../engine/assumed.ts';
import { fromTla } from '../engine/fromTla.ts';
import { causesOf } from '../recording/causes.ts';
import { formatCfg, type Cfg } from '../spec/cfg.ts';
import { leavesOf } from '../spec/declarations.ts';
import { contentKey } from '../spec/contentKey.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { SpecError } from '../spec/specError.ts';
import { ValueTable } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';
import type { TlcLimits } from './batch.ts';
import { spoiltCopies, type BatchRun } from './batchRuns.ts';
import { recordingsOf } from './findOrder.ts';
import type { LoadedModel } from './loadModel.ts';
import { OrderSearch, type OrderSearchOptions } from './orderSearch.ts';
import { RecordedSteps } from './recordedSteps.ts';
import { fitting, type SettledTrace } from './settleOrders.ts';
import type { PlannedEvent, PlannedTrace, TracePlan } from './tracePlan.ts';

interface InNodeOptions {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
  readonly stepsMax: number;
}

interface JudgedInNode {
  /** By the trace as it was given. */
  readonly settled: ReadonlyMap<PlannedTrace, SettledTrace>;
  readonly run: BatchRun;
}

const nothing: BatchRun = {
  batch: [],
  spoilt: [],
  reached: {
    matched: [],
    failures: new Map(),
    violated: new Map(),
    seconds: 0,
    jar: '',
    version: '',
  },
};

/** With less it is not tried. */
const memoryMbMin = 16;
/** For all runs together; never more than half of what was given, since TLC may have to begin anew. */
const judgingMsMax = 60_000;

const isUndecided = (error: unknown): boolean =>
  isForTlc(error) || error instanceof SpecError || error instanceof ValueError || isEndless(error);

export class InNode {
  readonly #o: InNodeOptions;
  #until = 0;
  /** The traces for which a complete search found no behaviour. */
  readonly rejected = new Set<PlannedTrace>();
  /** By the constants of a run; undefined: the engine does not know the spec. */
  readonly #steps = new Map<string, Promise<RecordedSteps | undefined>>();

  constructor(o: InNodeOptions) {
    this.#o = o;
  }

  #begin(): void {
    const { timeoutMs = Infinity } = this.#o.limits;
    this.#until = performance.now() + Math.min(timeoutMs / 2, judgingMsMax);
  }

  get #limits(): Limits {
    const { memoryMb = Infinity, signal = new AbortController().signal } = this.#o.limits;
    return { timeoutMs: this.#until - performance.now(), memoryMb, signal };
  }

  /**
   * Those that it accepts, each in an order that fits, and the run that they are. None where it cannot
   * say of a spoilt copy that nothing fits: who rejects nothing is not asked what to accept.
   */
  async judge(given: readonly PlannedTrace[]): Promise<JudgedInNode> {
    const settled = new Map<PlannedTrace, SettledTrace>();
    this.#begin();
    for (const trace of given) {
      const order = await this.#accepted(trace);
      if (order !== undefined) settled.set(trace, fitting(trace, order));
    }
    const run = await this.#run([...settled.values()].map(({ trace }) => trace));
    return run === undefined ? { settled: new Map(), run: nothing } : { settled, run };
  }

  /** Its events in an order that fits; undefined: TLC is to judge it. */
  async #accepted(trace: PlannedTrace): Promise<readonly PlannedEvent[] | undefined> {
    if ((this.#o.limits.memoryMb ?? Infinity) < memoryMbMin || trace.events.length === 0)
      return undefined;
    return this.#tried(trace, async (steps) => {
      const numbered = trace.events.map((planned, at) => ({ planned, at }));
      const found = await this.#search(trace, { steps, recordings: [numbered] });
      if (found !== undefined) return found;
      const recordings = recordingsOf(trace);
      const known = recordings?.map((each) => ({
        events: each.map(({ planned }) => planned.event),
      }));
      const other =
        recordings &&
        known &&
        (await this.#search(trace, { steps, recordings, causes: causesOf(known) }));
      if (other === undefined) this.rejected.add(trace);
      return other;
    });
  }

  /** With spoilt copies that it must not accept; undefined: it does not come to an end with one of them. */
  async #run(batch: readonly PlannedTrace[]): Promise<BatchRun | undefined> {
    const spoilt = batch.length === 0 ? [] : spoiltCopies(batch, this.#o.plan);
    const matched = batch.map(({ events }) => events.length);
    // Whatever the runs took, the copies have their own time.
    this.#begin();
    for (const { of, trace } of spoilt) {
      const numbered = trace.events.map((planned, at) => ({ planned, at }));
      const fits = await this.#tried(batch[of]!, async (steps) => {
        return (await this.#search(batch[of]!, { steps, recordings: [numbered] })) !== undefined;
      });
      if (fits === undefined) return undefined;
      matched.push(fits ? numbered.length : numbered.length - 1);
    }
    return { batch, spoilt, reached: { ...nothing.reached, matched } };
  }

  async #tried<T>(
    { constants, trace }: PlannedTrace,
    work: (steps: RecordedSteps) => Promise<T>,
  ): Promise<T | undefined> {
    const key = JSON.stringify(constants);
    let steps = this.#steps.get(key);
    if (steps === undefined) this.#steps.set(key, (steps = this.#load(trace.constants)));
    try {
      const known = await steps;
      return known && (await work(known));
    } catch (error) {
      if (isUndecided(error)) return undefined;
      throw error;
    }
  }

  async #search(
    { trace }: PlannedTrace,
    o: Pick<OrderSearchOptions, 'steps' | 'recordings' | 'causes'>,
  ): Promise<readonly PlannedEvent[] | undefined> {
    const { plan, stepsMax } = this.#o;
    const { silent, silentMax } = plan.rules;
    // Two recordings that tell one variable apart begin in no state.
    const recorded = trace.starts.flatMap(({ values }) =>
      [...values].map(([name, value]) => [name, fromTla(value)] as const),
    );
    const search = new OrderSearch(
      { ...o, silentMax: silent.length > 0 ? silentMax : 0, stepsMax },
      plan.spec.declarations.variables.length,
    );
    return inTurns(search.run(o.steps.starts(recorded)), this.#limits);
  }

  async #load(constants: PlannedTrace['trace']['constants']): Promise<RecordedSteps | undefined> {
    const { plan, model, limits } = this.#o;
    try {
      const program = await programFor({ plan, model, limits }, constants);
      // The constants of a run may be none that the spec is meant for: TLC says so.
      const wrong = await inTurns(falseAssumption(program), this.#limits);
      return wrong === undefined ? new RecordedSteps(program, plan, model.required) : undefined;
    } catch (error) {
      if (isUndecided(error)) return undefined;
      throw error;
    }
  }
}

async function programFor(
  { plan: { spec, strings }, model, limits }: Omit<InNodeOptions, 'stepsMax'>,
  constants: PlannedTrace['trace']['constants'],
): Promise<Program> {
  const table = new ValueTable();
  const ofRun = [...constants].map(([name, value]) => ({
    name,
    kind: '=' as const,
    value: table.format(table.intern(value)),
  }));
  // Constraints bound the model, not a run. The properties are among the requirements.
  const cfg: Cfg = {
    ...model.cfg,
    constants: [...model.cfg.constants.filter(({ name }) => !constants.has(name)), ...ofRun],
    invariants: [],
    properties: [],
    constraints: [],
    actionConstraints: [],
  };
  const syntax = await loadSyntax(limits, await contentKey(limits));
  const { bound } = model;
  const leaves = leavesOf(syntax, { ...limits, cfg: model.cfg, bound }).map((leaf, i) => {
    const names = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
    return { leaf, given: spec.disjuncts[i]!.params.map((param) => names.indexOf(param)) };
  });
  return loadProgram({
    ...limits,
    cfgText: formatCfg(cfg),
    leaves,
    requirements: model.required,
    stringOrder: strings.orderWith(constants),
  });
}
