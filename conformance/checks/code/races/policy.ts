/**
 * Decides which calls may overlap.
 *
 * Most bindings are written for one call at a time: they test whether a call is legal and then make
 * it. Such a guard can race although the code is correct, and so can two calls that one caller would
 * never make at once. The binding can declare its callers. Otherwise such an overlap is raced too,
 * but with a doubt (`doubts.ts`).
 *
 * Invariant: no decision here reads the name of an action, a parameter or a constant, except to
 * look it up in a declaration.
 */
import type { StoreCall } from '../../../base/runtime/controller.ts';
import type { SubjectRuntime } from '../../../base/runtime/subjectRuntime.ts';
import { hasSpec } from '../../../project/binding/specFreeBinding.ts';
import { edgesOf } from '../../../tla/graph/edgesOf.ts';
import type { RunningDriver } from '../drivers/running/runningDriver.ts';
import type { ScheduledCall } from './callControl.ts';
import { declarationsOf, type Declarations } from './declarations.ts';
import type { Doubt } from './doubts.ts';
import { Observations, type Traits } from './observations.ts';
import { Replacements } from './replacements.ts';
import { isDatabaseConflict, isExpected, thrownBy, withCauses } from './expectedOutcomes.ts';
import type { StoreChoice } from '../../../base/runtime/storeHost.ts';
import type { SavedSchedule } from '../../../results/schemas/schedule.ts';
import type { CallRules } from './callRules.ts';
import { graphRules } from './graphRules.ts';
import { anyCall } from './sequential/anyCall.ts';

/** By keeping a failure, the user has declared that the code must survive what happens in it. */
export interface SavedDemands {
  readonly mustRecover: boolean;
  readonly declaresChoices: boolean;
}

/** These options include the default of one fault. `strict` and `except` are older than faults. */
const optionsWithFaults = ['callerParameters', 'timers', 'errors', 'refusals', 'results'] as const;

export class SchedulePolicy<S> {
  readonly declared: Declarations;
  readonly observed: Observations = new Observations();
  readonly replacements: Replacements;
  /** Every result comes from the code itself, and must match the model. */
  readonly strict: boolean;
  /** Otherwise every call is allowed, and only the code's sequential runs judge them. */
  readonly hasSpec: boolean;
  readonly rules: CallRules;
  readonly faultsMax: number;
  /** The binding has asked for faults, so its own bookkeeping is assumed to survive them. */
  readonly expectsFaults: boolean;
  /**
   * Whether a request takes time, if the binding does not say. A spec has actions for passing time,
   * and the clock must stay in step with those.
   */
  timesRequests: boolean;
  /** One label for each distinct call. Actions that share a function are outcomes of one call. */
  readonly labels: readonly number[];
  /** Set once an overlap with a doubt has failed, so that the search can go on to other failures. */
  avoidsDoubts = false;
  readonly #outcomesByLabel = new Map<number, number[]>();
  /** The actions that have an edge to another state. */
  #writingActions: ReadonlySet<string> | undefined;
  /** What a saved failure demands. */
  #saved: SavedDemands = { mustRecover: false, declaresChoices: false };
  readonly #driver: RunningDriver<S>;

  constructor(driver: RunningDriver<S>) {
    this.#driver = driver;
    this.declared = declarationsOf(driver);
    this.replacements = new Replacements(driver.binding);
    const { strict = false, faults } = this.declared;
    this.hasSpec = hasSpec(driver.binding);
    this.rules = this.hasSpec ? graphRules(driver) : anyCall(driver.locator);
    this.strict = strict || !this.hasSpec;
    this.timesRequests = !this.hasSpec;
    this.faultsMax = faults ?? 1;
    this.expectsFaults = faults !== undefined;
    this.labels = this.#groupOutcomes();
  }

  /** Calls wait for something that the runtime does not control, such as a socket or a thread. */
  get usesRealIo(): boolean {
    return this.declared.usesRealIo || this.observed.hasRealIo;
  }

  /** Judges the following runs as repetitions of a saved failure. */
  repeat({ timesRequests, mayStop }: SavedSchedule, demands: SavedDemands): void {
    this.timesRequests = timesRequests === true;
    this.#saved = { ...demands, mustRecover: demands.mustRecover && mayStop !== true };
  }

  /** Whether it is a violation if the code stops serving after a fault. */
  get mustRecover(): boolean {
    return this.declared.recovers ?? this.#saved.mustRecover;
  }

  /** Whether a failure is only a gap, because it follows this choice of a store. */
  excusesChoice({ undeclared }: StoreChoice, isSilent: () => boolean): boolean {
    if (undeclared === undefined) return false;
    const { declaresChoices } = this.#saved;
    if (undeclared.unlessSilent !== true) return !declaresChoices;
    // To give up openly is a repair, even of a saved failure.
    return !isSilent();
  }

  /** Whether the values that calls return are compared with those of sequential runs. */
  comparesResults(runtime: SubjectRuntime | undefined): boolean {
    const { binding, graph } = this.#driver;
    if (!this.hasSpec || runtime === undefined) return !this.hasSpec;
    // A sequential run is known by its calls alone.
    const isDetermined = graph.initial.length === 1 && binding.choices === undefined;
    const isWanted = this.declared.results ?? runtime.hasAdapter;
    this.observed.skipsResults ||= isWanted && !isDetermined;
    return isWanted && isDetermined;
  }

  /** Whether the binding lists the error or the result of a call as one that callers must expect. */
  isExpected(call: ScheduledCall): boolean {
    return isExpected(this.declared, call);
  }

  /** Whether a call has given up because of a choice of its store, so that its caller would retry. */
  isInterrupted(call: ScheduledCall, episodeCalls: readonly ScheduledCall[]): boolean {
    const choices = call.storeChoices.filter((each) => !each.needsRival || episodeCalls.length > 1);
    const tests = choices.flatMap(({ explains }) => explains ?? []);
    const isDeclared = tests.length > 0 && this.declared.strict !== true && this.isExpected(call);
    return isDeclared || tests.some((test) => withCauses(thrownBy(call)).some(test));
  }

  /**
   * Whether a call has made a stale read that the binding declares. A read that a write overtakes is
   * as old as a stale one. A TypeError is never an answer.
   */
  mayBeStale(call: ScheduledCall): boolean {
    const isDeclared = this.declared.stale?.includes(this.actionOf(call.label)) === true;
    const isStale = call.readsDuringWrite || call.storeChoices.some(({ kind }) => kind === 'stale');
    return isDeclared && isStale && !(thrownBy(call) instanceof TypeError);
  }

  /** Whether no rival excuses the error of a call, unless it is expected. */
  mustDeclare(call: ScheduledCall): boolean {
    return (
      this.declared.errors !== undefined ||
      (this.observed.hasAdapter && isDatabaseConflict(thrownBy(call)))
    );
  }

  /**
   * Whether the code must survive a fault in this store call. A binding may wrap an object in memory
   * only to pause it, and does not choose which handles are wrapped.
   */
  promisesToSurvive({ target }: StoreCall): boolean {
    if (this.expectsFaults || this.declared.recovers === true) return true;
    if (this.observed.hasAdapter || !this.hasSpec) return true;
    if (target === 'handle') return false;
    return (
      target === 'external' || optionsWithFaults.some((name) => this.declared[name] !== undefined)
    );
  }

  actionOf(label: number): string {
    return this.#driver.graph.labels[label]!.action;
  }

  traitsOf(label: number): Traits {
    const action = this.actionOf(label);
    if (!this.observed.traitsByAction.has(action))
      this.observed.traitsByAction.set(action, { sleepsMs: 0 });
    return this.observed.traitsByAction.get(action)!;
  }

  /** The labels that a call of `label` may perform. */
  outcomesOf(label: number): readonly number[] {
    return this.#outcomesByLabel.get(label)!;
  }

  /** With a spec: a step that a call of `label` may take from a node, unless it is disabled there. */
  edgeOf(label: number, node: number): number | undefined {
    return this.outcomesOf(label).flatMap((each) => edgesOf(this.#driver, [node], each))[0];
  }

  /** These nodes, and all to which the passing of time leads from them. */
  nodesAfterWaiting(nodes: readonly number[]): number[] {
    const driver = this.#driver;
    if (!this.hasSpec) return [...nodes];
    const waits = this.labels.filter((label) => this.passesTime(label));
    const outcomes = waits.flatMap((label) => this.outcomesOf(label));
    const reached = new Set(nodes);
    for (const node of reached) {
      const edges = outcomes.flatMap((label) => edgesOf(driver, [node], label));
      for (const edge of edges) reached.add(driver.graph.edgeTarget[edge]!);
    }
    return [...reached];
  }

  /** Whether no outcome of a call ever changes the model's state, so that it only answers. */
  isReadOnly(label: number): boolean {
    const writing = (this.#writingActions ??= this.#findWritingActions());
    return this.outcomesOf(label).every((each) => !writing.has(this.actionOf(each)));
  }

  #findWritingActions(): Set<string> {
    const { nodeCount, edgeOffset, edgeTarget, edgeLabel } = this.#driver.graph;
    const actions = new Set<string>();
    for (let node = 0; node < nodeCount; node += 1) {
      for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge += 1)
        if (edgeTarget[edge] !== node) actions.add(this.actionOf(edgeLabel[edge]!));
    }
    return actions;
  }

  mayOverlap(label: number): boolean {
    return this.exclusionOf(label) === undefined;
  }

  /** Why the calls of a label run alone, if they do. */
  exclusionOf(label: number): 'listed' | 'restart' | 'wait' | undefined {
    const { except } = this.declared;
    const action = this.actionOf(label);
    if (except !== undefined) return except.includes(action) ? 'listed' : undefined;
    const reading = this.replacements.readingOf(action);
    if (reading === 'restart' || (reading !== undefined && this.avoidsDoubts)) return 'restart';
    return !this.#driver.binding.deterministic && this.passesTime(label) ? 'wait' : undefined;
  }

  /** Whether these calls may be open at once. `isContested`: the model may disable one of them. */
  allows(labels: readonly number[], isContested: () => boolean): boolean {
    const { strict } = this;
    if (!labels.every((label) => this.mayOverlap(label))) return false;
    if (!strict && labels.filter((label) => this.passesTime(label)).length > 1) return false;
    // Without `offers`, the code must never get a call that the model may disable.
    if (!this.#driver.offers && isContested()) return false;
    if (pairsOf(labels).some(([a, b]) => this.#shareDeclaredCaller(a, b))) return false;
    return !this.avoidsDoubts || this.doubtAbout(labels, isContested) === undefined;
  }

  /** Why the binding may not intend these calls to be open at once. */
  doubtAbout(labels: readonly number[], isContested: () => boolean): Doubt | undefined {
    const restartDoubt = this.restartDoubt(labels);
    if (restartDoubt !== undefined || this.strict) return restartDoubt;
    const pairs = pairsOf(labels);
    const [callerDoubt] = pairs.flatMap(([a, b]) => this.#callerDoubt(a, b) ?? []);
    const [waitDoubt] = pairs.flatMap(([a, b]) => this.#waitDoubt(a, b) ?? []);
    return waitDoubt ?? (callerDoubt && isContested() ? callerDoubt : undefined);
  }

  /** Whether one of these calls may be a restart, which neither a rival nor a fault would disturb. */
  restartDoubt(labels: readonly number[]): Doubt | undefined {
    const action = labels
      .map((label) => this.actionOf(label))
      .find((each) => this.replacements.readingOf(each) === 'restart or code');
    if (action === undefined) return undefined;
    const excluded = this.labels.filter((label) => !this.mayOverlap(label));
    const others = new Set(excluded.map((label) => this.actionOf(label)));
    return { kind: 'restart', action, others: [...others] };
  }

  /**
   * Whether the binding intends two open calls to have the same choice. It may assume that a choice
   * is used once, as when it removes a message after handling it, unless it has declared its callers.
   */
  sharesChoice(a: number, b: number): boolean {
    return this.declared.callerParameters !== undefined || (this.strict && a !== b);
  }

  /**
   * Whether a call only passes time. Two overlapping sleeps last only as long as one. An action that
   * sleeps and takes the instance as a parameter may also work on it.
   */
  passesTime(label: number): boolean {
    const { waits } = this.declared;
    if (waits !== undefined) return waits.includes(this.actionOf(label));
    const hasNoInstance = this.#driver.call(label).action!.length === 0;
    return (
      this.#waitsInBinding(label) && (hasNoInstance || this.traitsOf(label).advancesTime === true)
    );
  }

  /** Whether an action has waited for time, and never for the code or a store. */
  #waitsInBinding(label: number): boolean {
    const { advancesTime, setsTimer, awaitsCode } = this.traitsOf(label);
    return (advancesTime === true || setsTimer === true) && awaitsCode !== true;
  }

  #waitDoubt(a: number, b: number): Doubt | undefined {
    if (this.declared.waits !== undefined) return undefined;
    const sleepers = [a, b].filter((label) => this.#waitsInBinding(label));
    // Real time also passes for any other call.
    if (sleepers.length < (this.#driver.binding.deterministic ? 2 : 1)) return undefined;
    const label = sleepers.find(
      (each) => !this.passesTime(each) && this.#firstArgumentOf(each) === undefined,
    );
    return label === undefined ? undefined : { kind: 'wait', action: this.actionOf(label) };
  }

  /** Whether `overlap.caller` forbids every overlap of the actions of these two calls. */
  haveOneCaller(a: number, b: number): boolean {
    const callsLike = (label: number): number[] =>
      this.labels.filter((each) => this.actionOf(each) === this.actionOf(label));
    return callsLike(a).every((x) => callsLike(b).every((y) => this.#shareDeclaredCaller(x, y)));
  }

  #shareDeclaredCaller(a: number, b: number): boolean {
    const { graph, options } = this.#driver;
    const { callerParameters } = this.declared;
    if (callerParameters === undefined) return false;
    const callerOf = (label: number): number | undefined => {
      const { action, args } = graph.labels[label]!;
      const at = options.parameterNames[action]!.findIndex((name) =>
        callerParameters.includes(name),
      );
      return at < 0 ? undefined : graph.values.intern(args[at]!);
    };
    return callerOf(a) !== undefined && callerOf(a) === callerOf(b);
  }

  /** Whether two calls may come from one caller, or pass one guard of the binding together. */
  #callerDoubt(a: number, b: number): Doubt | undefined {
    const driver = this.#driver;
    if (this.declared.callerParameters !== undefined) return undefined;
    const [first, other] = [a, b].map((label) => this.#firstArgumentOf(label));
    if (first !== other || [a, b].some((label) => driver.call(label).choices)) return undefined;
    const actions = [this.actionOf(a), this.actionOf(b)];
    if (first !== undefined) {
      const names = actions.map((action) => driver.options.parameterNames[action]![0]!);
      return { kind: 'caller', parameters: [...new Set(names)] };
    }
    const traits = [this.traitsOf(a), this.traitsOf(b)];
    if (actions[0] !== actions[1] && traits.some((each) => each.usesStore)) return undefined;
    const guarded = traits.findIndex(({ awaits, checksItself }) => awaits && !checksItself);
    if (guarded < 0 && traits.some(({ checksItself }) => checksItself)) return undefined;
    return { kind: 'guard', action: actions[Math.max(0, guarded)]! };
  }

  #firstArgumentOf(label: number): number | undefined {
    const { labels, values } = this.#driver.graph;
    const [first] = labels[label]!.args;
    return first === undefined ? undefined : values.intern(first);
  }

  #groupOutcomes(): number[] {
    const driver = this.#driver;
    const { labels, values } = driver.graph;
    const groups = new Map<unknown, Map<number, number[]>>();
    for (const [label, { args }] of labels.entries()) {
      const { action } = driver.call(label);
      if (action === undefined) continue;
      const byArguments = groups.get(action) ?? new Map<number, number[]>();
      const outcomes = byArguments.get(values.intern(args)) ?? [];
      groups.set(action, byArguments.set(values.intern(args), outcomes));
      outcomes.push(label);
      this.#outcomesByLabel.set(label, outcomes);
    }
    return [...this.#outcomesByLabel].flatMap(([label, [first]]) => (label === first ? label : []));
  }
}

const pairsOf = (labels: readonly number[]): (readonly [number, number])[] =>
  labels.flatMap((a, i) => labels.slice(i + 1).map((b) => [a, b] as const));

/** Names an unordered pair of actions. */
export const pairName = (a: string, b: string): string => [a, b].sort().join(' || ');
