// A model compiled for the explorer. Its data is JSON, and its code contains no text of the spec.

import { tlcText } from '../../engine/host/tlcText.ts';
import { decodeLiterals, type PlainLiterals } from '../../engine/literals.ts';
import type { PartialState, State } from '../../engine/program.ts';
import { Refused } from '../../engine/refused.ts';
import { runtime } from '../../engine/runtime.ts';
import { MetOrder, type OrderRules } from '../../engine/value/tlcOrder.ts';
import { string, type Value } from '../../engine/value/value.ts';
import type { Span } from '../../spec/syntax.ts';

export type { PartialState, State };

export interface Entry {
  readonly name: string;
  readonly span: Span;
  /** The name of the compiled function. */
  readonly entry: string;
}

export interface ExpressionEntry extends Entry {
  /** It has primes, and is evaluated on the step into a state. */
  readonly isAction: boolean;
}

export interface UnitData extends PlainLiterals {
  readonly variables: readonly string[];
  readonly expressions: readonly ExpressionEntry[];
}

export interface ModelData extends UnitData {
  readonly init: Span;
  /** The disjuncts of Next. Several may have one name. */
  readonly disjuncts: readonly Entry[];
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  /** Indexed by the numbers that a `Trail` receives. */
  readonly conjuncts: readonly Span[];
  /** The variables from which some action picks an element with `\E`. */
  readonly pickedFrom: readonly string[];
  readonly constants: readonly Entry[];
  readonly assumptions: readonly Entry[];
  readonly invariants: readonly Entry[];
  readonly initialProperties: readonly Entry[];
  readonly actionProperties: readonly Entry[];
  readonly constraints: readonly Entry[];
  readonly actionConstraints: readonly Entry[];
  readonly temporalProperties: readonly string[];
  /** A further conjunct of the specification that may forbid steps of Next. */
  readonly restriction: Span | undefined;
  readonly checksDeadlock: boolean;
}

export type Functions = Readonly<Record<string, (...args: unknown[]) => unknown>>;
/** The value of the engine's `factoryText`. */
export type Factory = (...given: readonly unknown[]) => Functions;

export interface Compiled<Data extends UnitData = UnitData> {
  readonly data: Data;
  readonly order: OrderRules;
  readonly factory: Factory;
}

export function setStates(functions: Functions, now: State, next: PartialState): void {
  functions['set']!(now);
  functions['assign']!(next);
}

const sortedNumbers = new WeakMap<readonly Value[], readonly Value[]>();

/** The engine orders a set by hash, in which no one could page to a given number. */
function ascending(items: readonly Value[]): readonly Value[] {
  if (typeof items[0] !== 'number') return items;
  if (!sortedNumbers.has(items)) {
    const areNumbers = items.every((item) => typeof item === 'number');
    sortedNumbers.set(items, areNumbers ? items.toSorted((a, b) => a - b) : items);
  }
  return sortedNumbers.get(items)!;
}

/** The spec gets no access to files, the environment or other programs. */
export function instantiate({ data, order, factory }: Compiled, next: Value[] = []): Functions {
  const { literals, objects } = decodeLiterals(data);
  const tlcOrder = new MetOrder(order);
  const call = (name: string, first: Value, second: Value): Value => {
    if (name === 'TLC.Print') return second;
    if (name === 'TLC.PrintT') return true;
    if (name === 'TLC.ToString') return string(tlcText(first, tlcOrder));
    const [module, operator] = name.split('.');
    throw new Refused(`${operator} of module ${module}`);
  };
  return factory(runtime, literals, objects, next, tlcOrder, { call, ascending });
}
