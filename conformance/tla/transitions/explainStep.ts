// Explains why the spec does not allow a step. The action is compiled with probes: callbacks that
// report when each conjunct or argument check passes or fails. The reason is the conjunct that
// fails after the evaluation has got furthest.

import { shorten } from '../../base/text/shorten.ts';
import type { Action, ArgumentFilter, Program } from '../engine/entry/programs.ts';
import {
  Probes,
  type Probe,
  type ProbeListener,
  type ProgramWithSource,
} from '../engine/entry/terms.ts';
import {
  anyValue,
  ifEvaluable,
  isEvaluationFailure,
  probeValues,
  UnsupportedError,
  type ProbeLabels,
  type Value,
} from '../engine/entry/values.ts';
import type { TextAt } from '../spec/sourceText.ts';
import { spanLocation, type Span } from '../spec/syntax.ts';
import type { QuotedConjunct } from '../value/conjunct.ts';
import type { Call, Conjunct, Explanation, PartialState, State } from './transitionSystem.ts';
import { quotedSpan, writtenSpan } from '../modules/origin.ts';

/**
 * A failure is ranked by its depth: the number of probes that passed before it. A matched argument
 * counts as this many probes, because a failure after it is more informative than any earlier
 * failure.
 */
const argumentWeight = 1000;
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
  return shorten(text, textCharsMax);
}

export const conjunctAt = (text: TextAt, span: Span): Conjunct => ({
  text: oneLine(text(quotedSpan(span))),
  ...spanLocation(span),
});

export function quotedConjunct(text: TextAt, { span, definitions }: Probe): QuotedConjunct {
  const { module, line, endLine, endColumn } = writtenSpan(span);
  const source = text({ module, line, column: 1, endLine: line, endColumn: Infinity }).trimEnd();
  return { ...conjunctAt(text, span), endLine, endColumn, source, definitions };
}

export const labelsOf = (text: TextAt, { shown, witnesses, member }: Probe): ProbeLabels => ({
  operands: shown.map((span) => oneLine(text(quotedSpan(span)))),
  witnesses,
  ...(member && {
    member: { text: oneLine(text(quotedSpan(member.span))), isSubset: member.isSubset },
  }),
});

interface PassedProbe {
  readonly probe: Probe;
  readonly next: PartialState;
  readonly depth: number;
}

interface Failure<C> {
  readonly depth: number;
  /** The probes that have failed at this depth, and their conjuncts. */
  readonly probes: readonly Probe[];
  readonly conjuncts: readonly (C & { readonly cause?: C })[];
}

/** Listens to probes, and retains the conjuncts that fail after the most probes have passed. */
export class DeepestFailure<C extends Conjunct> implements ProbeListener {
  passedProbes: PassedProbe[] = [];
  #failure: Failure<C> | undefined;
  #isInsideGuard = false;
  readonly #probes: readonly Probe[];
  readonly #text: TextAt;
  readonly #describe: (text: TextAt, probe: Probe) => C;
  readonly #onDeeper: ((probe: Probe, operands: readonly (() => Value)[]) => void) | undefined;

  /** `onDeeper` is called for each failure that is deeper than all before it. */
  constructor(
    probes: readonly Probe[],
    text: TextAt,
    describe: (text: TextAt, probe: Probe) => C,
    onDeeper?: (probe: Probe, operands: readonly (() => Value)[]) => void,
  ) {
    this.#probes = probes;
    this.#text = text;
    this.#describe = describe;
    this.#onDeeper = onDeeper;
  }

  get conjuncts(): Failure<C>['conjuncts'] {
    return this.#failure?.conjuncts ?? [];
  }

  /** Runs the probes for each candidate, and returns the first with the deepest failure. */
  closest<T>(candidates: readonly T[], run: (candidate: T) => void): T | undefined {
    let closest: T | undefined;
    let deepest: Failure<C> | undefined;
    for (const candidate of candidates) {
      // A tie with an earlier candidate would mix the values of two states.
      this.#failure = deepest && { ...deepest, depth: deepest.depth + 0.5 };
      const depth = this.#failedDepth;
      this.passedProbes = [];
      run(candidate);
      if (this.#failedDepth > depth) [closest, deepest] = [candidate, this.#failure];
    }
    this.#failure = deepest;
    return closest;
  }

  get #depth(): number {
    return this.passedProbes.at(-1)?.depth ?? 0;
  }

  get #failedDepth(): number {
    return this.#failure?.depth ?? -1;
  }

  enter(probeIndex: number, next: () => PartialState): void {
    const probe = this.#probes[probeIndex]!;
    this.passedProbes.push({
      probe,
      next: next(),
      depth: this.#depth + (probe.param ? argumentWeight : 1),
    });
  }

  leave(): void {
    this.passedProbes.pop();
  }

  fail(probeIndex: number, operands: readonly (() => Value)[], evaluateInner?: () => void): void {
    const depth = this.#depth;
    const probe = this.#probes[probeIndex]!;
    const tied = depth === this.#failedDepth ? this.#failure : undefined;
    if (depth < this.#failedDepth || tied?.probes.includes(probe)) return;
    const values = probeValues(labelsOf(this.#text, probe), operands);
    const cause = evaluateInner && this.#findInnermostCause(evaluateInner);
    const conjunct = { ...this.#describe(this.#text, probe), ...values, ...(cause && { cause }) };
    if (tied === undefined && !this.#isInsideGuard) this.#onDeeper?.(probe, operands);
    this.#failure = {
      depth,
      probes: [...(tied?.probes ?? []), probe],
      conjuncts: [...(tied?.conjuncts ?? []), conjunct],
    };
  }

  #findInnermostCause(evaluateInner: () => void): C | undefined {
    const outer = [this.passedProbes, this.#isInsideGuard] as const;
    [this.passedProbes, this.#failure, this.#isInsideGuard] = [[], undefined, true];
    ifEvaluable(evaluateInner);
    [this.passedProbes, this.#isInsideGuard] = outer;
    const [inner] = this.conjuncts;
    return inner?.cause ?? inner;
  }
}

const stepFoundSignal = new Error('a step was found');

/**
 * Explains why none of the candidates, which are states or calls, has a step to `next`. If they have
 * no step at all, a guard is blamed, even one that follows a false effect. The listener then has the
 * conjuncts. `search` runs a candidate's probes, given the known values of the next state.
 */
export function explainStep<T, C extends Conjunct>(
  listener: DeepestFailure<C>,
  candidates: readonly T[],
  next: PartialState,
  search: (candidate: T, known: PartialState, onStep: () => void) => void,
): { readonly closest: T | undefined; readonly isDisabled: boolean } {
  let isDisabled = true;
  const closestWith = (known: PartialState): T | undefined =>
    listener.closest(candidates, (candidate) => {
      try {
        search(candidate, known, () => {
          throw stepFoundSignal;
        });
      } catch (error) {
        const isUnevaluable = isEvaluationFailure(error) || error instanceof UnsupportedError;
        if (error !== stepFoundSignal && !isUnevaluable) throw error;
        isDisabled = false;
      }
    });
  const closest = closestWith([]);
  return { closest: isDisabled || next.length === 0 ? closest : closestWith(next), isDisabled };
}

export class ActionProbe {
  readonly #program: Program;
  readonly #listener: DeepestFailure<Conjunct>;
  /** For each parameter, the last set from which the action chose its value with `\E`. */
  readonly #domains = new Map<string, Value>();
  /** The argument that is at fault in the deepest failure, if any. */
  #argument: Explanation['argument'];
  readonly #action: Action;
  readonly #text: TextAt;

  constructor({ withActions }: ProgramWithSource, action: Action, text: TextAt) {
    this.#action = action;
    this.#text = text;
    const probes = new Probes();
    this.#program = withActions({ actions: [action], probes });
    this.#listener = new DeepestFailure(
      probes.definitions,
      text,
      (_, { span }) => conjunctAt(text, span),
      ({ param }) => {
        this.#argument =
          param === undefined ? undefined : { param, domain: this.#domains.get(param) };
      },
    );
  }

  explain(states: readonly State[], call: Call, next: PartialState): Explanation | undefined {
    const { closest: state } = explainStep(this.#listener, states, next, (each, known, onStep) =>
      this.#run(each, call, known, onStep),
    );
    const [{ conjuncts }, argument] = [this.#listener, this.#argument];
    return state && { state, conjuncts, ...(argument && { argument }) };
  }

  assignments(
    current: State,
    call: Call,
    isNext: (state: State) => boolean,
  ): (Conjunct | undefined)[] {
    let path: readonly PassedProbe[] = [];
    const onStep = (): void => {
      if (isNext(this.#program.next)) path = [...this.#listener.passedProbes];
    };
    ifEvaluable(() => this.#run(current, call, [], onStep));
    return current.map((_, i) => {
      const assigningProbe = path.find((each) => each.next[i] !== undefined);
      return assigningProbe && conjunctAt(this.#text, assigningProbe.probe.span);
    });
  }

  #run(current: State, { args }: Call, knownNext: PartialState, onStep: () => void): void {
    const filters = this.#action.params.map((param): ArgumentFilter => {
      const { accepts, narrow } = args.get(param) ?? anyValue;
      return {
        accepts,
        narrow: (set) => {
          this.#domains.set(param, set);
          return narrow(set);
        },
      };
    });
    this.#listener.passedProbes = [];
    this.#domains.clear();
    const step = { now: current, known: knownNext };
    this.#program.probe({ action: 0, filters }, step, this.#listener, onStep);
  }
}
