import { readFileSync } from 'node:fs';
import { findNodes, parseSource, typescript, type TS } from './typescript.ts';

/** What a file reads of its default import `lib` from a module, as in `lib.a` or `const { a } = lib`. */
export function membersOfDefaultImport(path: string, specifier: string): string[] {
  const ts = typescript();
  const file = parseSource(path, readFileSync(path, 'utf8'));
  const names = file.statements
    .filter(ts.isImportDeclaration)
    .filter(({ moduleSpecifier }) => (moduleSpecifier as TS.StringLiteral).text === specifier)
    .map(({ importClause }) => importClause?.name?.text);
  const uses = findNodes(file, (node) => ts.isIdentifier(node) && names.includes(node.text));
  return uses.flatMap(membersReadFrom);
}

function membersReadFrom(node: TS.Node): string[] {
  const ts = typescript();
  const { parent } = node;
  if (ts.isParenthesizedExpression(parent) || ts.isAssertionExpression(parent))
    return membersReadFrom(parent);
  if (ts.isPropertyAccessExpression(parent) && parent.expression === node)
    return [parent.name.text];
  if (ts.isVariableDeclaration(parent) && ts.isObjectBindingPattern(parent.name))
    return parent.name.elements.map(({ propertyName, name }) => (propertyName ?? name).getText());
  return [];
}
