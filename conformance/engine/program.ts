// A spec under a cfg as a program: states in, next states out, and whether what the cfg claims holds of them.

import { Script } from 'node:vm';
import type { Span } from '../spec/syntax.ts';
import type { ArgumentFilter } from './actionSteps.ts';
import type { ProbeListener } from './compile/probes.ts';
import { isEndless, LimitReached, NoValue } from './refused.ts';
import { factoryText, runtime } from './runtime.ts';
import type { Formula } from './temporal/tableau.ts';
import type { TlcOrder, Value } from './value/value.ts';
import type { Asked, ClaimKind, Leaf, Written } from './written.ts';

/** The values of a model's variables, in their order. */
export type State = readonly Value[];
/** Undefined for a variable whose value is not known. */
export type PartialState = readonly (Value | undefined)[];

interface Test {
  readonly name: string;
  /** Of the state in `next`, and for steps of the one in `now` too. */
  readonly holds: () => boolean;
  /** A bit for each variable that it may speak of: where none of them changes, nothing changes for it. */
  readonly reads: number;
  readonly span: Span;
}

interface TemporalFormulas {
  /** Evaluated on the step given to `setStep`. */
  readonly atoms: readonly { readonly isAction: boolean; readonly holds: () => boolean }[];
  readonly fairness: readonly Formula[];
  readonly properties: readonly Formula[];
}

export interface Allowed {
  readonly action: string;
  readonly args: readonly Value[];
}

export interface Reason extends Allowed, Leaf {
  /** Which conjuncts hold, as far as they were reached. */
  readonly held: readonly boolean[];
}

export interface Program {
  readonly variables: readonly string[];
  readonly behaviour: Asked;
  /**
   * Calls `found` for each initial state, which is then stored in `next`. A program with actions
   * tests the `known` values instead of enumerating their variables.
   */
  init(found: () => void, known?: PartialState): void;
  /** Calls `found` for each successor of `now`. It may evaluate properties, but not `judge`. */
  step(now: State, found: () => void): void;
  /** The same for one of the program's actions, by index, with a filter for each argument. */
  act(action: number, now: State, filters: readonly ArgumentFilter[], found: () => void): void;
  /** Runs an action of a program with probes, for the steps that lead to the `known` values. */
  probe(
    call: { readonly action: number; readonly filters: readonly ArgumentFilter[] },
    step: { readonly now: State; readonly known: PartialState },
    listener: ProbeListener,
    found: () => void,
  ): void;
  /** The guards of those actions, by number; empty unless the program was loaded with `reportsGuards`. */
  readonly guards: readonly Span[];
  /**
   * From now on, `act` calls `evaluated` with the outcome of each guard, and continues with the value
   * that it returns. `isBranch` marks the condition of an IF, a CASE or an implication.
   */
  watchGuards(evaluated: (guard: number, holds: boolean, isBranch: boolean) => boolean): void;
  /** The action that leads from one state to the other, or undefined; `only` this one, if given. */
  judge(now: readonly Value[], next: readonly Value[], only?: string): Allowed | undefined;
  /** Sets the two states on which claims are evaluated, outside a search. */
  setStep(now: readonly Value[], next: readonly Value[]): void;
  /** The actions that `judge` knows. */
  readonly judged: ReadonlySet<string>;
  /** What speaks against each action. */
  reasons(now: readonly Value[], next: readonly Value[]): readonly Reason[];
  readonly next: Value[];
  readonly invariants: readonly Test[];
  readonly beginnings: readonly Test[];
  readonly steps: readonly Test[];
  readonly constraints: readonly Test[];
  readonly stepConstraints: readonly Test[];
  readonly assumptions: readonly Test[];
  /** Empty without a host. */
  readonly postconditions: readonly Test[];
  /** Only with a host. The properties are those that `behaviour.temporal` names. */
  temporal(): TemporalFormulas;
  /** Of the state in `next`, where the cfg names one. */
  readonly view: (() => Value) | undefined;
  readonly symmetry: (() => Value) | undefined;
  /** The same program, slower, which knows where it failed. */
  noting(): Program;
  /** Of a program that notes it. */
  place(): Span | undefined;
  /** What V8 has compiled of it by now. */
  compiled(): Buffer;
}

/** What the text of a program may call. */
export const runtimeNames: readonly string[] = Object.keys(runtime);

/** Evaluates the operators of host/operators.ts. */
export interface ProgramHost {
  readonly order: TlcOrder;
  readonly call: (name: string, ...operands: Value[]) => Value;
}

export interface StartOptions {
  readonly host?: ProgramHost | undefined;
  readonly order: TlcOrder;
  readonly noting: () => Program;
  /** Of the same text, by the same V8: another one takes no notice of it. */
  readonly compiled?: Buffer | undefined;
}

type Made = Readonly<Record<string, (...args: unknown[]) => unknown>>;
type Make = (...given: readonly unknown[]) => Made;

/** An expression without a value or without an end, with the action that has them. */
function placed(error: unknown, leaf: Leaf | undefined): unknown {
  if (leaf === undefined) return error;
  const place = `${leaf.action} (${leaf.span.module}.tla:${leaf.span.line})`;
  if (error instanceof LimitReached) return new LimitReached(`${place}: ${error.message}`);
  if (!(isEndless(error) || error instanceof NoValue)) return error;
  const what =
    error instanceof NoValue ? error.message : 'an operator that calls itself without an end';
  return new NoValue(`${place} has no value: ${what}`);
}

function judges(
  made: Made,
  { allowing, refusing }: Written,
): Pick<Program, 'judge' | 'judged' | 'reasons'> {
  const set = made['setStep']!;
  const tried = (): Leaf | undefined => allowing[made['lastTried']!() as number];
  return {
    judged: new Set(allowing.map(({ action }) => action)),
    judge: (now, next, only) => {
      set(now, next);
      const leaves = only === undefined ? undefined : allowing.map(({ action }) => action === only);
      try {
        const args = made['allowing']!(leaves) as readonly Value[] | undefined;
        return args && { action: tried()!.action, args };
      } catch (error) {
        throw placed(error, tried());
      }
    },
    reasons: (now, next) => {
      set(now, next);
      const all: Reason[] = [];
      const short = (leaf: number, args: readonly Value[], held: readonly boolean[]): void => {
        all.push({ ...refusing[leaf]!, args, held });
      };
      made['refusing']!(short);
      return all;
    },
  };
}

type Parts = Pick<Written, 'text' | 'literals' | 'objects'>;

/** The functions of a text, by name; `next` is where they leave the states that they find. */
export function started(
  { text: body, literals, objects }: Parts,
  { order, host, compiled, next = [] }: Omit<StartOptions, 'noting'> & { readonly next?: Value[] },
): { readonly made: Made; readonly script: Script } {
  const script = new Script(factoryText(body), { ...(compiled && { cachedData: compiled }) });
  const make = script.runInThisContext() as Make;
  return { made: make(runtime, literals, objects, next, order, host), script };
}

export function startProgram(written: Written, o: StartOptions): Program {
  const next: Value[] = [];
  const { made, script } = started(written, { ...o, next });
  const actions = Object.keys(made).flatMap((name) => (/^action\d/.test(name) ? made[name]! : []));
  let temporal: TemporalFormulas | undefined;
  const tests = (kind: ClaimKind): readonly Test[] =>
    written.claims[kind].map((claim, i) => ({
      ...claim,
      holds: made[`${kind}${i}`] as () => boolean,
    }));
  return {
    variables: written.variables,
    behaviour: written.behaviour,
    next,
    init: (found, known = []) => {
      made['listen']!(found);
      made['set']!([]);
      made['assign']!(known);
      made['init']!();
    },
    step: (now, found) => {
      made['listen']!(found);
      made['set']!(now);
      made['step']!();
    },
    act: (action, now, filters, found) => {
      made['listen']!(found);
      made['set']!(now);
      actions[action]!(...filters);
    },
    probe: ({ action, filters }, { now, known }, listener, found) => {
      made['setListener']!(listener);
      made['listen']!(found);
      made['set']!(now);
      made['assign']!(known);
      actions[action]!(...filters);
    },
    guards: written.guards,
    watchGuards: (evaluated) => void made['watch']!(evaluated),
    setStep: (now, after) => void made['setStep']!(now, after),
    ...judges(made, written),
    invariants: tests('invariants'),
    beginnings: tests('beginnings'),
    steps: tests('steps'),
    constraints: tests('constraints'),
    stepConstraints: tests('stepConstraints'),
    assumptions: tests('assumptions'),
    postconditions: tests('postconditions'),
    temporal: () => (temporal ??= made['temporal']!() as TemporalFormulas),
    view: written.behaviour.hasView ? (made['view'] as () => Value) : undefined,
    symmetry:
      written.behaviour.symmetryOperands === undefined
        ? undefined
        : (made['symmetry'] as () => Value),
    noting: o.noting,
    place: () => written.places[made['place']!() as number],
    compiled: () => script.createCachedData(),
  };
}
