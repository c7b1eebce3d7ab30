// Runs one action under probes, to find the conjunct at which the search got furthest before it
// failed, and the conjuncts that assign each variable.

import type { ActionProgram, State } from '../engine/actionProgram.ts';
import { Probes, type Probe, type ProbeListener } from '../engine/compile/probes.ts';
import { isEndless, NoValue, Refused } from '../engine/refused.ts';
import type { ArgumentFilter } from '../engine/routeSteps.ts';
import { textOf } from '../engine/tlaValues.ts';
import { elements } from '../engine/value/sets.ts';
import { SetLike, SetValue, type Value } from '../engine/value/value.ts';
import type { RecordableAction } from '../spec/recordableActions.ts';
import { placeOf, type Span } from '../spec/syntax.ts';
import { differenceOf, nearestOf } from './differences.ts';
import { oneLine } from './guards.ts';
import { filterOf, isSame } from './matching.ts';
import type { RecordedSteps } from './recordedSteps.ts';
import type { Conjunct, FalseGuard } from './rejection.ts';
import type { ResolvedCall } from './tracePlan.ts';

/** A failure after the recorded arguments matched says more than any failure before. */
const argumentWeight = 1000;
const valueCharsMax = 2000;

/** A diagnosis evaluates more than the spec would, so an error only makes it less detailed. */
export function ifEvaluable<T>(evaluate: () => T): T | undefined {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof NoValue || error instanceof Refused || isEndless(error)) return undefined;
    throw error;
  }
}

/** Sets like `SUBSET Nodes` are not enumerated. */
const shownText = (value: Value): string | undefined =>
  value instanceof SetLike && !(value instanceof SetValue)
    ? undefined
    : textOf(value).slice(0, valueCharsMax);

interface Passed {
  readonly probe: Probe;
  readonly next: readonly (Value | undefined)[];
  readonly depth: number;
}

export class ProbedAction implements ProbeListener {
  readonly #probes = new Probes();
  readonly #program: ActionProgram;
  readonly #filters: readonly ArgumentFilter[];
  /** By parameter: the last set from which it was picked. */
  readonly #domains = new Map<string, Value>();
  #path: Passed[] = [];
  #furthest: { readonly depth: number; readonly guard: FalseGuard } | undefined;

  constructor(
    private readonly steps: RecordedSteps,
    private readonly action: RecordableAction,
    private readonly call: ResolvedCall,
  ) {
    this.#program = steps.compile({ actions: [action], probes: this.#probes });
    this.#program.listen(this);
    this.#filters = call.args.map(filterOf).map((filter, i) => ({
      ...filter,
      narrow: (set) => {
        this.#domains.set(action.params[i]!, set);
        return filter.narrow(set);
      },
    }));
  }

  /** The false conjunct, and the state in which the action gets that far. */
  falseGuard(states: readonly State[]): { guard: FalseGuard; state: State } | undefined {
    let found: { guard: FalseGuard; state: State } | undefined;
    for (const state of states) {
      this.#run(state, () => undefined);
      const guard = this.#furthest?.guard;
      if (guard !== undefined && guard !== found?.guard) found = { guard, state };
    }
    return found;
  }

  /** By variable: the conjunct that assigns it in this step. */
  assignments(now: State, next: State): readonly (Conjunct | undefined)[] {
    let path: readonly Passed[] = [];
    this.#run(now, (found) => {
      if (found.every((value, i) => isSame(value, next[i]!))) path = [...this.#path];
    });
    return next.map((_, i) => {
      const passed = path.find((each) => each.next[i] !== undefined);
      return passed && this.#conjunct(passed.probe.span);
    });
  }

  #run(now: State, found: (next: State) => void): void {
    this.#path = [];
    ifEvaluable(() => this.#program.act(this.action, now, this.#filters, found));
  }

  get #depth(): number {
    return this.#path.at(-1)?.depth ?? 0;
  }

  enter(number: number, next: Passed['next']): void {
    const probe = this.#probes.all[number]!;
    this.#path.push({ probe, next, depth: this.#depth + (probe.param ? argumentWeight : 1) });
  }

  leave(): void {
    this.#path.pop();
  }

  fail(number: number, operands: readonly (() => Value)[], lookInside?: () => void): void {
    const depth = this.#depth;
    if (depth <= (this.#furthest?.depth ?? -1)) return;
    const { span, shown, param } = this.#probes.all[number]!;
    const values = operands.flatMap((evaluate, i) => {
      const { text } = this.#conjunct(shown[i]!);
      const value = ifEvaluable(() => shownText(evaluate()));
      return value === undefined || value === text ? [] : [[text, value] as const];
    });
    const nearest = param === undefined ? undefined : ifEvaluable(() => this.#nearest(param));
    const cause = lookInside && this.#innermost(lookInside);
    const guard = {
      action: this.action.name,
      ...this.#conjunct(span),
      values: Object.fromEntries(values),
      ...(nearest && { nearest }),
      ...(cause && { cause }),
    };
    this.#furthest = { depth, guard };
  }

  #innermost(lookInside: () => void): Conjunct | undefined {
    const outer = this.#path;
    [this.#path, this.#furthest] = [[], undefined];
    ifEvaluable(lookInside);
    this.#path = outer;
    return this.#cause();
  }

  #cause(): Conjunct | undefined {
    if (this.#furthest === undefined) return undefined;
    const { action: _, cause, ...own } = this.#furthest.guard;
    return cause ?? own;
  }

  #nearest(param: string): FalseGuard['nearest'] {
    const pattern = this.call.args[this.action.params.indexOf(param)];
    const domain = this.#domains.get(param);
    if (pattern?.kind !== 'entries' || domain === undefined) return undefined;
    const nearest = nearestOf(pattern, elements(domain));
    return nearest === undefined ? undefined : differenceOf(param, pattern, nearest);
  }

  #conjunct(span: Span): Conjunct {
    return { text: oneLine(this.steps.plan.model.text(span)), ...placeOf(span) };
  }
}
