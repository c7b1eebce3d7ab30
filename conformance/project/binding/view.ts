/**
 * Declares the view of a message-passing system one variable at a time. The code usually has one
 * record per node, where the spec has one function over the nodes per variable. The declaration
 * says what each conversion receives, so that replay repeats only those whose arguments a step has
 * changed. Everything else calls the view like any other.
 */
import type { TlaValue } from '../../tla/value/value.ts';
import type { CodeView } from './binding.ts';
import { mapNodes, withDeclaration } from './declaration.ts';
import type { Conversion, FieldDeclaration, Input, SetDeclaration } from './declaration.ts';
import type { VariableValue, ViewDeclaration } from './declaration.ts';

/** Computes one variable of the spec from the code's state. */
export type Variable<S> = (state: S) => VariableValue;

/**
 * Declares a variable that maps each node to its `field`. `convert` receives the field's value and
 * the results of `inputs`, and must depend on nothing else.
 */
export type NodeVariable<S, N, Name> = <K extends keyof N, I extends unknown[] = []>(
  field: K,
  convert?: (value: N[K], ...inputs: I) => VariableValue,
  ...inputs: { [P in keyof I]: (state: S, node: Name) => I[P] }
) => Variable<S>;

/**
 * Builds a binding's `view` from one function per variable. For a variable from {@link perNode} or
 * {@link setOf}, replay converts only what a step has changed.
 */
export function defineView<S>(
  variables: Readonly<Record<string, Variable<S>>>,
): (state: S) => CodeView {
  const entries = Object.entries(variables);
  const view = (state: S): CodeView =>
    Object.fromEntries(entries.map(([name, variable]) => [name, variable(state)]));
  const untyped = Object.fromEntries(entries) as ViewDeclaration['variables'];
  return withDeclaration(view, { kind: 'view', variables: untyped });
}

const unconverted: Conversion = (value) => value as VariableValue;

/** Returns a function that declares variables with one value per node, for {@link defineView}. */
export function perNode<S, N, Name extends TlaValue>(
  nodesOf: (state: S) => ReadonlyMap<Name, N>,
): NodeVariable<S, N, Name>;
export function perNode<S, N>(nodesOf: (state: S) => readonly N[]): NodeVariable<S, N, number>;
export function perNode<S, N>(
  nodesOf: (state: S) => Readonly<Record<string, N>>,
): NodeVariable<S, N, string>;
export function perNode(nodesOf: FieldDeclaration['nodesOf']): unknown {
  return (field: PropertyKey, convert = unconverted, ...inputs: Input[]): Variable<unknown> => {
    const variable = (state: unknown): VariableValue =>
      mapNodes(nodesOf(state), (node, name) =>
        convert(
          (node as Record<PropertyKey, unknown>)[field],
          ...inputs.map((input) => input(state, name)),
        ),
      );
    return withDeclaration(variable, { kind: 'field', nodesOf, field, convert, inputs });
  };
}

/**
 * Declares a variable that is a set, such as the messages in flight, for {@link defineView}.
 * `convert` receives an element and the results of `inputs`, and must depend on nothing else.
 */
export function setOf<S, E, I extends unknown[] = []>(
  elementsOf: (state: S) => Iterable<E>,
  convert?: (element: E, ...inputs: I) => VariableValue,
  ...inputs: { [P in keyof I]: (state: S) => I[P] }
): Variable<S>;
export function setOf(
  elementsOf: SetDeclaration['elementsOf'],
  convert = unconverted,
  ...inputs: Input[]
): Variable<unknown> {
  const variable = (state: unknown): VariableValue => {
    const inputValues = inputs.map((input) => input(state));
    return new Set(Array.from(elementsOf(state), (element) => convert(element, ...inputValues)));
  };
  return withDeclaration(variable, { kind: 'set', elementsOf, convert, inputs });
}
