/**
 * TypeScript has two kinds of decorators. They look alike, but are called with different arguments,
 * so one that is compiled as the other kind may do nothing.
 */
import { parseErrorAt } from './parseError.ts';
import { findNodes, typescript, type TS } from './typescript.ts';

export type DecoratorKind = 'standard' | 'experimental';

/** A quick test that needs no parser. It rules out the tags of comments and the scopes of packages. */
export const mayHaveDecorators = (source: string): boolean =>
  /@(?<!(?:[\w'"`]|\* *|\/\/ *)@)/.test(source);

/** The compiler exports this function, but does not declare it. */
interface Internals {
  nodeCanBeDecorated(isExperimental: boolean, ...nodeAndAncestors: TS.Node[]): boolean;
}

/**
 * Returns undefined if the file has no decorator. The compiler drops one in a place that its kind
 * does not allow, such as a standard one on a parameter, so that overrules the preferred kind.
 */
export function decoratorKindOf(
  file: TS.SourceFile,
  path: string,
  preferred: DecoratorKind,
): DecoratorKind | undefined {
  const ts = typescript() as typeof TS & Internals;
  const decorators = findNodes(file, ts.isDecorator);
  if (decorators.length === 0) return undefined;
  const findMisplaced = (kind: DecoratorKind): TS.Node | undefined =>
    decorators.find(
      ({ parent: node }) =>
        !ts.nodeCanBeDecorated(kind === 'experimental', node, node.parent, node.parent.parent),
    );
  const misplaced = findMisplaced(preferred);
  if (misplaced === undefined) return preferred;
  const other = preferred === 'standard' ? 'experimental' : 'standard';
  if (findMisplaced(other) === undefined) return other;
  throw parseErrorAt('Decorators are not valid here.', path, file, misplaced.getStart());
}
