// Finds the footprint of each event of a run: the parts of the state that it may read and write, in
// any order of the run's lanes.
//
// A first pass knows only the domains of the state's functions, and finds what each lane may write.
// A second pass follows each lane by itself. It knows the parts that no other lane writes, such as a
// node's own counter, and so can tell which message `Send(n)` sends although the log does not say.

import {
  back,
  front,
  functionOf,
  join,
  keeperOfUnwritten,
  mayEqual,
  meet,
  meetAt,
  putAt,
  skeletonOf,
  textOfPartial,
  unknown,
  valueAt,
  type Footprints,
  type Part,
  type PartialValue,
  type Read,
  type Write,
} from '../../../tla/engine/entry/footprints.ts';
import { fromTla, UnsupportedError } from '../../../tla/engine/entry/values.ts';
import { patternOf, type Pattern } from '../../../project/recording/pattern.ts';
import type { RecordedChange } from '../../../project/recording/recording.ts';
import type { State } from '../../../tla/transitions/transitionSystem.ts';
import {
  hasSilentSteps,
  stutterNumber,
  type PlannedEvent,
  type ResolvedCall,
  type TracePlan,
} from '../tracePlan.ts';

export type Knowledge = readonly PartialValue[];

/** An event, or a silent action. Steps with equal keys have equal effects. */
interface Step extends Pick<PlannedEvent, 'steps' | 'columns'> {
  readonly key: string;
  readonly changed: ReadonlyMap<string, RecordedChange> | undefined;
}

interface Outcome {
  readonly after: Knowledge;
  /** The elements and keys that must exist before the step. */
  readonly needs: readonly Part[];
}

export interface Footprint {
  readonly step: Step;
  /** What is known of the state whenever the step is taken. */
  readonly before: Knowledge;
  /** Empty if the step can never be taken. */
  readonly outcomes: readonly Outcome[];
  readonly reads: readonly Read[];
  readonly writes: readonly Write[];
}

/** An event, by its lane and its position there. */
export interface LanePosition {
  readonly lane: number;
  readonly position: number;
}

const outcomesMax = 1_000;

function partialOf(pattern: Pattern | undefined): PartialValue {
  if (pattern?.kind === 'is') return fromTla(pattern.value);
  if (pattern?.kind !== 'entries') return unknown;
  const entries = pattern.entries.map(([key, each]) => [fromTla(key), partialOf(each)] as const);
  return functionOf(entries, pattern.isWhole);
}

export const textOfPart = ({ variable, path }: Part): string =>
  `${variable} ${path.map(textOfPartial).join(' ')}`;

export const distinctParts = <T extends Part>(parts: readonly T[]): T[] => [
  ...new Map(parts.map((each) => [textOfPart(each), each])).values(),
];

/** The smallest part of which a write may change more than one member. */
export const changedPart = ({ variable, path, membership }: Write): Part => ({
  variable,
  path: membership === undefined ? path : path.slice(0, -1),
});

/** Whether the write may create the element or key that is needed. */
export const maySupply = ({ path, membership }: Write, need: Part): boolean =>
  membership === 'adds' || path.length < need.path.length;

export function wholeQueue<T extends Part>(part: T): T | Part {
  const end = part.path.findIndex((key) => key === front || key === back);
  return end < 0 ? part : { variable: part.variable, path: part.path.slice(0, end) };
}

const joinStates = (states: readonly Knowledge[]): Knowledge =>
  states.reduce((a, b) => a.map((value, i) => join(value, b[i]!)));

function comparedParts(variable: number, change: RecordedChange | undefined): Part[] {
  if (change?.kind !== 'parts') return change === undefined ? [] : [{ variable, path: [] }];
  return change.parts.flatMap(({ path, kind, value }) => {
    const keys = path.map((key) => fromTla(key));
    if ((kind !== 'add' && kind !== 'remove') || !(value instanceof Set))
      return { variable, path: keys };
    return [...value].map((each) => ({ variable, path: [...keys, fromTla(each)] }));
  });
}

/** Adds what the recording says about a variable's next value. Undefined if that is impossible. */
function asRecorded(old: PartialValue, next: PartialValue, change: RecordedChange | undefined) {
  if (change?.kind !== 'parts') {
    const recorded = change === undefined ? old : partialOf(patternOf(change.value));
    return mayEqual(next, recorded) ? meet(next, recorded) : undefined;
  }
  // An earlier update may be overwritten by a later one.
  const last = change.parts.at(-1);
  if (last?.kind !== 'put') return next;
  const [path, value] = [last.path.map((key) => fromTla(key)), fromTla(last.value)];
  return mayEqual(valueAt(next, path), value) ? meetAt(next, path, value) : undefined;
}

export class RunFootprints {
  /** A lane ends early at an event without outcomes. */
  readonly lanes: (readonly Footprint[])[] = [];
  silent: readonly Footprint[] = [];
  readonly start: Knowledge;
  /** The variables that may decide whether an event matches. The others only record history. */
  readonly relevant = new Set<number>();
  readonly #evaluator: Footprints;

  constructor(
    readonly plan: TracePlan,
    evaluator: Footprints,
    readonly starts: readonly State[],
  ) {
    this.#evaluator = evaluator;
    this.start = joinStates(starts);
  }

  get work(): number {
    return this.#evaluator.work;
  }

  /** Throws `UnsupportedError` or `EvaluationError` if an event cannot be analysed. */
  *analyse(lanes: readonly (readonly PlannedEvent[])[]): Generator<void, this> {
    const stepsByLane = lanes.map((events) =>
      events.map(({ event, steps, columns, calls, shape, values }): Step => {
        const key = JSON.stringify([calls, shape, values]);
        return { steps, columns, changed: event.changed, key };
      }),
    );
    const silentSteps = this.plan.silent.map((call, i): Step => ({
      steps: [call],
      columns: [],
      changed: undefined,
      key: `${i}`,
    }));
    const { skeleton, footprints } = yield* this.#findWrites([
      ...stepsByLane.flat(),
      ...silentSteps,
    ]);
    this.silent = silentSteps.map(({ key }) => footprints.get(key)!);
    const writtenBy = [...stepsByLane, silentSteps].map((steps) =>
      distinctParts(steps.flatMap(({ key }) => footprints.get(key)!.writes.map(changedPart))),
    );
    for (const [lane, steps] of stepsByLane.entries()) {
      const foreign = writtenBy.flatMap((parts, other) => (other === lane ? [] : parts));
      const keepers = skeleton.map((value, i) =>
        keeperOfUnwritten(
          value,
          foreign.flatMap(({ variable, path }) => (variable === i ? [path] : [])),
        ),
      );
      this.lanes.push(yield* this.#follow(steps, keepers));
    }
    this.#findRelevant();
    return this;
  }

  /** Finds the domains that no step changes, and the footprint of each step given only those. */
  *#findWrites(steps: readonly Step[]) {
    const distinct = new Map(steps.map((each) => [each.key, each]));
    for (let skeleton = this.start.map(skeletonOf); ;) {
      const footprints = new Map<string, Footprint>();
      for (const [key, step] of distinct) {
        footprints.set(key, this.footprintOf(step, skeleton));
        yield;
      }
      const kept = [...skeleton];
      const written = [...footprints.values()].flatMap(({ writes }) => writes.map(changedPart));
      for (const { variable, path } of distinctParts(written))
        kept[variable] = putAt(kept[variable]!, path, unknown);
      if (kept.every((each, i) => textOfPartial(each) === textOfPartial(skeleton[i]!)))
        return { skeleton, footprints };
      skeleton = kept;
    }
  }

  *#follow(steps: readonly Step[], keepers: readonly ((value: PartialValue) => PartialValue)[]) {
    const footprints: Footprint[] = [];
    let known = this.start.map((value, i) => keepers[i]!(value));
    for (const step of steps) {
      const footprint = this.footprintOf(step, known);
      footprints.push(footprint);
      if (footprint.outcomes.length === 0) break;
      const joined = joinStates(footprint.outcomes.map(({ after }) => after));
      known = joined.map((value, i) =>
        value === footprint.before[i] ? value : keepers[i]!(value),
      );
      yield;
    }
    return footprints;
  }

  #findRelevant(): void {
    const { relevant } = this;
    const reads = [...this.lanes.flat(), ...this.silent].flatMap((each) => each.reads);
    for (let size = -1; size < relevant.size;) {
      size = relevant.size;
      for (const { variable, flowsInto } of reads)
        if (flowsInto === undefined || relevant.has(flowsInto)) relevant.add(variable);
    }
  }

  footprintOf(step: Step, before: Knowledge): Footprint {
    const { steps, columns, changed } = step;
    if (steps.length > 1 && hasSilentSteps(this.plan.rules))
      throw new UnsupportedError('the footprint of an event that silent steps may interrupt');
    const accesses = { reads: [] as Read[], writes: [] as Write[] };
    let outcomes: readonly Outcome[] = [{ after: before, needs: [] }];
    for (const call of steps.filter(({ action }) => action !== stutterNumber)) {
      outcomes = outcomes.flatMap((each) => this.#take(call, each, steps.length === 1, accesses));
      if (outcomes.length > outcomesMax) throw new UnsupportedError('so many outcomes of an event');
    }
    const { reads, writes } = accesses;
    for (const [variable, name] of this.plan.spec.declarations.variables.entries()) {
      if ((columns[variable] ?? 'unconstrained') === 'unconstrained') continue;
      const change = changed?.get(name);
      const written = writes.filter((each) => each.variable === variable).map(wholeQueue);
      reads.push(...written, ...comparedParts(variable, change));
      outcomes = outcomes.flatMap(({ after, needs }) => {
        const value = asRecorded(before[variable]!, after[variable]!, change);
        return value === undefined ? [] : { after: after.with(variable, value), needs };
      });
    }
    return { step, before, outcomes, reads, writes };
  }

  #take(
    call: ResolvedCall,
    from: Outcome,
    isOnlyCall: boolean,
    { reads, writes }: { readonly reads: Read[]; readonly writes: Write[] },
  ): Outcome[] {
    const action = this.plan.model.actions.at(call.action);
    if (action === undefined)
      throw new UnsupportedError('the footprint of an event without an action');
    const isOptional = this.plan.rules.optional.includes(action.name);
    // Otherwise the event may go on after finding a queue empty, or find what it has added itself.
    const isPlain = isOnlyCall && !isOptional;
    const outcomes = this.#evaluator
      .run(action, call.args.map(partialOf), from.after)
      .map((branch) => {
        reads.push(...(isPlain ? branch.reads : branch.reads.map(wholeQueue)));
        writes.push(...(isPlain ? branch.writes : branch.writes.map(wholeQueue)));
        const needs = branch.needs.map(({ variable, path }) => ({
          variable,
          path: path.map((key) => (key === front ? unknown : key)),
        }));
        return { after: branch.nextState(), needs: isPlain ? needs : [] };
      });
    return isOptional ? [...outcomes, from] : outcomes;
  }
}
