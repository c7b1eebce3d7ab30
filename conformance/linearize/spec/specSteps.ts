/** Evaluates a compiled spec. An evaluation error is always thrown, never taken for a false guard. */
import type { Program } from '../../engine/program.ts';
import { isEndless, LimitReached, NoValue, Refused } from '../../engine/refused.ts';
import { emptySet, setOf, type Value } from '../../engine/value/value.ts';
import { SpecError } from '../../spec/specError.ts';
import { placeOf, type Span } from '../../spec/syntax.ts';
import type { CompiledSpec } from './compiledSpec.ts';

/** The values of the spec's variables. */
export type State = readonly Value[];

/** Undefined leaves an argument to the quantifiers of Next. */
export type Arguments = readonly (Value | undefined)[];

/** The most states that one order of operations may lead to. */
export const statesMax = 100_000;

export const tooManyStates = (): LimitReached =>
  new LimitReached(
    `more than ${statesMax} states are possible at once; bound its nondeterminism and silent actions`,
  );

export const isEvaluationError = (error: unknown): error is Error =>
  error instanceof NoValue || error instanceof Refused || isEndless(error);

const asSets = (args: Arguments): Value[] =>
  args.map((each) => (each === undefined ? emptySet : setOf([each])));

/** Ends an enumeration at its first solution. */
const solved = new Error('solved');

export class SpecSteps {
  readonly #spec: CompiledSpec;

  constructor(spec: CompiledSpec) {
    this.#spec = spec;
  }

  initial(): State[] {
    const states = this.#collect((program, found) => {
      const broken = program.assumptions.find(({ holds }) => !holds());
      if (broken === undefined) return program.init(found);
      throw new SpecError(
        'config',
        'this assumption is false',
        'Correct the constants in the cfg.',
        placeOf(broken.span),
      );
    });
    if (states.length > 0) return states;
    throw new SpecError(
      'config',
      'the spec has no initial state',
      'Correct Init or the constants in the cfg.',
    );
  }

  successors(state: State, action: string, args: Arguments): State[] {
    const given = asSets(args);
    return this.#collect((program, found) => {
      for (const { number } of this.#spec.occurrences.get(action)!)
        program.act(number, state, given, found);
    });
  }

  /** True if the quantifiers of Next exclude these arguments in every state. */
  isOutOfRange(anyState: State, action: string, args: Arguments): boolean {
    return this.#spec.occurrences.get(action)!.every(({ domainProbe, isComputed }) => {
      if (domainProbe === undefined) return false;
      const given = asSets(args.map((each, index) => (isComputed[index] ? undefined : each)));
      try {
        this.#spec.program.act(domainProbe, anyState, given, () => {
          throw solved;
        });
        return true;
      } catch (error) {
        // An open argument may range over an infinite set.
        if (error === solved || isEvaluationError(error)) return false;
        throw error;
      }
    });
  }

  /** The guards that were false during `work` and never true, else all that were ever false. */
  falseGuards(work: () => void): Span[] {
    const { program } = this.#spec;
    const [passed, failed] = [new Set<number>(), new Set<number>()];
    program.watchGuards((guard, holds, isBranch) => {
      if (!isBranch) (holds ? passed : failed).add(guard);
      return holds;
    });
    try {
      work();
    } finally {
      program.watchGuards((_, holds) => holds);
    }
    const decisive = [...failed].filter((guard) => !passed.has(guard));
    return (decisive.length > 0 ? decisive : [...failed]).map((guard) => program.guards[guard]!);
  }

  #collect(run: (program: Program, found: () => void) => void): State[] {
    const { program } = this.#spec;
    const states: State[] = [];
    try {
      run(program, () => {
        if (states.push(program.next.slice()) > statesMax) throw tooManyStates();
      });
      return states;
    } catch (cause) {
      if (!isEvaluationError(cause)) throw cause;
      // Only the slower variant of the program tracks its position.
      const tracking = program.noting();
      try {
        run(tracking, () => undefined);
      } catch {
        const span = tracking.place();
        const what = isEndless(cause) ? 'unbounded recursion' : cause.message;
        throw new NoValue(what, span?.line ? ` (${span.module}.tla:${span.line})` : '', { cause });
      }
      throw cause;
    }
  }
}
