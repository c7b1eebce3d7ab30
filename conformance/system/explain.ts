// Explains why the spec does not allow a step. The action runs with a probe on each conjunct, and
// the reason is the conjunct that fails after the evaluation has got furthest.

import type { Action, ArgumentFilter } from '../engine/actionSteps.ts';
import { Probes, type Probe, type ProbeListener } from '../engine/compile/probes.ts';
import { anyValue, ifEvaluable } from '../engine/filters.ts';
import type { Program } from '../engine/program.ts';
import type { ProgramWithSource } from '../engine/readProgram.ts';
import { textOf } from '../engine/tlaValues.ts';
import { SetLike, SetValue, type Value } from '../engine/value/value.ts';
import type { TextAt } from '../spec/sourceText.ts';
import { spanLocation, type Span } from '../spec/syntax.ts';
import type {
  Call,
  Conjunct,
  Explanation,
  FalseConjunct,
  PartialState,
  State,
} from './transitionSystem.ts';

/**
 * A candidate failure is ranked by its depth: the number of probes passed before it. A matched
 * argument counts this many times, because a failure after it is more informative than any earlier
 * failure.
 */
const argumentWeight = 1000;
const valueCharsMax = 2000;
const textCharsMax = 200;

/**
 * Formats an excerpt of a spec for a report: without line comments, on one line, and of limited
 * length.
 */
export function oneLine(source: string): string {
  const text = source
    .replace(/("(?:[^"\\]|\\.)*")|\\\*.*/g, '$1')
    .replace(/\s+/g, ' ')
    .trim();
  return text.length > textCharsMax ? `${text.slice(0, textCharsMax - 1)}…` : text;
}

export const conjunctAt = (text: TextAt, span: Span): Conjunct => ({
  text: oneLine(text(span)),
  ...spanLocation(span),
});

/**
 * Formats a value for a report. Undefined for sets such as `SUBSET Nodes`, which are not
 * enumerated.
 */
const formatOperand = (value: Value): string | undefined =>
  value instanceof SetLike && !(value instanceof SetValue)
    ? undefined
    : textOf(value).slice(0, valueCharsMax);

interface PassedProbe {
  readonly probe: Probe;
  readonly next: PartialState;
  readonly depth: number;
}

interface Failure extends Omit<Explanation, 'state'> {
  readonly depth: number;
  /** The probes that have failed at this depth. */
  readonly probes: readonly number[];
}

export class ActionProbe implements ProbeListener {
  readonly #probes = new Probes();
  readonly #program: Program;
  /** For each parameter, the last set from which it was picked. */
  readonly #domains = new Map<string, Value>();
  #path: PassedProbe[] = [];
  #furthest: Failure | undefined;

  constructor(
    { withActions }: ProgramWithSource,
    private readonly action: Action,
    private readonly text: TextAt,
  ) {
    this.#program = withActions({ actions: [action], probes: this.#probes });
  }

  explain(states: readonly State[], call: Call, next: PartialState): Explanation | undefined {
    this.#furthest = undefined;
    let closest: State | undefined;
    for (const state of states) {
      const depth = this.#failedDepth;
      this.#run(state, call, next, () => undefined);
      if (this.#failedDepth > depth) closest = state;
    }
    return closest && { ...this.#furthest!, state: closest };
  }

  assignments(now: State, call: Call, isNext: (state: State) => boolean): (Conjunct | undefined)[] {
    let path: readonly PassedProbe[] = [];
    this.#run(now, call, [], () => {
      if (isNext(this.#program.next)) path = [...this.#path];
    });
    return now.map((_, i) => {
      const passed = path.find((each) => each.next[i] !== undefined);
      return passed && conjunctAt(this.text, passed.probe.span);
    });
  }

  #run(now: State, { args }: Call, known: PartialState, found: () => void): void {
    const filters = this.action.params.map((param): ArgumentFilter => {
      const { accepts, narrow } = args.get(param) ?? anyValue;
      return {
        accepts,
        narrow: (set) => {
          this.#domains.set(param, set);
          return narrow(set);
        },
      };
    });
    this.#path = [];
    this.#domains.clear();
    ifEvaluable(() => this.#program.probe({ action: 0, filters }, { now, known }, this, found));
  }

  get #depth(): number {
    return this.#path.at(-1)?.depth ?? 0;
  }

  get #failedDepth(): number {
    return this.#furthest?.depth ?? -1;
  }

  enter(number: number, next: PartialState): void {
    const probe = this.#probes.all[number]!;
    this.#path.push({ probe, next, depth: this.#depth + (probe.param ? argumentWeight : 1) });
  }

  leave(): void {
    this.#path.pop();
  }

  fail(number: number, operands: readonly (() => Value)[], evaluateInner?: () => void): void {
    const depth = this.#depth;
    const tied = depth === this.#failedDepth ? this.#furthest : undefined;
    if (depth < this.#failedDepth || tied?.probes.includes(number)) return;
    const { span, shown, param } = this.#probes.all[number]!;
    const values = operands.flatMap((evaluate, i) => {
      const { text } = conjunctAt(this.text, shown[i]!);
      const value = ifEvaluable(() => formatOperand(evaluate()));
      return value === undefined || value === text ? [] : [[text, value] as const];
    });
    const cause = evaluateInner && this.#findInnermostCause(evaluateInner);
    const conjunct = {
      ...conjunctAt(this.text, span),
      values: Object.fromEntries(values),
      ...(cause && { cause }),
    };
    const argument = param === undefined ? undefined : { param, domain: this.#domains.get(param) };
    const first = tied ?? { depth, probes: [], conjuncts: [], ...(argument && { argument }) };
    const [probes, conjuncts] = [
      [...first.probes, number],
      [...first.conjuncts, conjunct],
    ];
    this.#furthest = { ...first, probes, conjuncts };
  }

  #findInnermostCause(evaluateInner: () => void): Conjunct | undefined {
    const outer = this.#path;
    [this.#path, this.#furthest] = [[], undefined];
    ifEvaluable(evaluateInner);
    this.#path = outer;
    const inner: FalseConjunct | undefined = (this.#furthest as Failure | undefined)?.conjuncts[0];
    return inner?.cause ?? inner;
  }
}
