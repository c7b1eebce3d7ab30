/**
 * A declaration describes how a function of a binding was built, so that replay can evaluate its
 * parts separately and reuse their results. Everything else just calls the function.
 */
import type { TlaValue } from '../../tla/value/value.ts';
import type { CodeView } from './binding.ts';

export type VariableValue = CodeView[string];

/** The nodes by name: an object for strings, a Map for other names, or an array for `1..n`. */
export type Nodes<N> = Readonly<Record<string, N>> | ReadonlyMap<TlaValue, N> | readonly N[];

export type Conversion = (value: unknown, ...inputs: unknown[]) => VariableValue;
export type Input = (state: unknown, node?: TlaValue) => unknown;

export interface FieldDeclaration {
  readonly kind: 'field';
  readonly nodesOf: (state: unknown) => Nodes<unknown>;
  readonly field: PropertyKey;
  readonly convert: Conversion;
  readonly inputs: readonly Input[];
}

export interface SetDeclaration {
  readonly kind: 'set';
  readonly elementsOf: (state: unknown) => Iterable<unknown>;
  readonly convert: Conversion;
  readonly inputs: readonly Input[];
}

export interface ViewDeclaration {
  readonly kind: 'view';
  readonly variables: Readonly<Record<string, (state: unknown) => VariableValue>>;
}

/** Marks an action that `defineNetwork` built around the user's function. */
interface ActionDeclaration {
  readonly kind: 'action';
}

export type Declaration = (
  | FieldDeclaration
  | SetDeclaration
  | ViewDeclaration
  | ActionDeclaration
) & {
  /** Must be called before the parts are evaluated without a call of the function itself. */
  readonly onStart?: () => void;
};

/**
 * A declaration is a property of its function, so that replacing the function also removes it. The
 * key is shared by all copies of this module in the process.
 */
const declarationKey = Symbol.for('bisim.declaration.2');

interface Mark {
  /** A proxy, or a wrapper that copies properties, has the mark of another function. */
  readonly owner: object;
  readonly declaration: Declaration;
}

export function withDeclaration<F extends object>(f: F, declaration: Declaration): F {
  return Object.assign(f, { [declarationKey]: { owner: f, declaration } });
}

export function declarationOf(f: object | undefined): Declaration | undefined {
  const mark = (f as { readonly [declarationKey]?: Mark } | undefined)?.[declarationKey];
  return mark?.owner === f ? mark?.declaration : undefined;
}

export function namesOf(nodes: Nodes<unknown>): TlaValue[] {
  if (Array.isArray(nodes)) return nodes.map((_, i) => i + 1);
  return nodes instanceof Map ? ([...nodes.keys()] as TlaValue[]) : Object.keys(nodes);
}

export function nodeAt<N>(nodes: Nodes<N>, name: TlaValue): N | undefined {
  if (Array.isArray(nodes)) return (nodes as readonly N[])[(name as number) - 1];
  if (nodes instanceof Map) return (nodes as ReadonlyMap<TlaValue, N>).get(name);
  return (nodes as Readonly<Record<string, N>>)[name as string];
}

/** Returns a collection of the same kind, with the results of `f` in place of the nodes. */
export function mapNodes<R>(
  nodes: Nodes<unknown>,
  f: (node: unknown, name: TlaValue) => R,
): Nodes<R> {
  if (Array.isArray(nodes)) return nodes.map((node, i) => f(node, i + 1));
  if (nodes instanceof Map) {
    const entries = [...(nodes as ReadonlyMap<TlaValue, unknown>)];
    return new Map(entries.map(([name, node]) => [name, f(node, name)]));
  }
  const record: Record<string, R> = {};
  // oxlint-disable-next-line typescript/no-for-in-array -- arrays have been handled above
  for (const name in nodes) record[name] = f((nodes as Record<string, unknown>)[name], name);
  return record;
}
