/** Finds out how a file uses a default export. Variables are followed by name, whatever their scope. */
import { readFileSync } from 'node:fs';
import { findNodes, parseSource, typescript, type TS } from './typescript.ts';

/** A member that is read, and the expression or the pattern that then has its value. */
type MemberRead = Readonly<{ name: string; value: TS.Node }>;

/** What the file reads of a module's default export `lib`, as in `lib.a` or `const { a } = lib`. */
export function membersOfDefaultImport(path: string, specifier: string): string[] {
  const file = parseSource(path, readFileSync(path, 'utf8'));
  return findNodes(
    file,
    (node) => typescript().isStringLiteralLike(node) && node.text === specifier,
  )
    .flatMap(({ parent }) => exportsReadBy(parent))
    .filter(({ name }) => name === 'default')
    .flatMap(({ value }) => readsOf(value))
    .map(({ name }) => name);
}

function exportsReadBy(node: TS.Node): MemberRead[] {
  const ts = typescript();
  if (!ts.isImportDeclaration(node)) return ts.isCallExpression(node) ? readsOf(node) : [];
  const { name, namedBindings } = node.importClause ?? {};
  const reads = name ? [{ name: 'default', value: name }] : [];
  if (namedBindings === undefined) return reads;
  return [
    ...reads,
    ...readsOf(ts.isNamespaceImport(namedBindings) ? namedBindings.name : namedBindings),
  ];
}

function readsOf(value: TS.Node): MemberRead[] {
  const ts = typescript();
  const holders = new Set([value]);
  for (const holder of holders) for (const next of nextHolders(holder)) holders.add(next);
  return [...holders].flatMap((node): MemberRead[] => {
    const { parent } = node;
    if (ts.isObjectBindingPattern(node) || ts.isNamedImports(node))
      return node.elements.map(({ propertyName, name }) => ({
        name: (propertyName ?? name).getText(),
        value: name,
      }));
    const isRead = ts.isPropertyAccessExpression(parent) && parent.expression === node;
    return isRead ? [{ name: parent.name.text, value: parent }] : [];
  });
}

/** The nodes to which a node passes on its value. */
function nextHolders(node: TS.Node): TS.Node[] {
  const ts = typescript();
  const { parent } = node;
  if (
    ts.isParenthesizedExpression(parent) ||
    ts.isAssertionExpression(parent) ||
    ts.isAwaitExpression(parent)
  )
    return [parent];
  if (ts.isVariableDeclaration(parent) && parent.initializer === node) return [parent.name];
  if (!ts.isIdentifier(node) || (parent as TS.NamedDeclaration).name !== node) return [];
  return findNodes(
    node.getSourceFile(),
    (each) => ts.isIdentifier(each) && each.text === node.text,
  );
}
