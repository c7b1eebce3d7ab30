/**
 * Checks that production code uses every protocol function that a binding uses. A binding, in
 * test/triad/bindings, maps a spec's actions to code for testing. A function that only a binding calls
 * would be verified but never run.
 */
import { dirname, join } from 'node:path/posix';
import ts from 'typescript';
import type { FileSet, Violation } from './fileSet.ts';
import { isCode, parse } from './fileSet.ts';

const protocolFolder = 'src/protocol/';
/** The specs' invariants only observe a state, so production does not have to evaluate them. */
const invariantsExport = 'invariants';

/** A top-level declaration, as `path#name`. */
type DeclarationId = string;

/** Maps each imported name to its origin: an `DeclarationId`, or a path for `import * as`. */
function importedNames(source: ts.SourceFile): Map<string, string> {
  const names = new Map<string, string>();
  for (const { importClause, moduleSpecifier } of source.statements.filter(
    ts.isImportDeclaration,
  )) {
    const bindings = importClause?.namedBindings;
    if (bindings === undefined || !ts.isStringLiteral(moduleSpecifier)) continue;
    const path = join(dirname(source.fileName), moduleSpecifier.text);
    if (ts.isNamespaceImport(bindings)) names.set(bindings.name.text, path);
    else
      for (const { name, propertyName = name } of bindings.elements)
        names.set(name.text, `${path}#${propertyName.text}`);
  }
  return names;
}

/** Whether an identifier names a property or declares something, instead of reading a value. */
function isPropertyOrDeclarationName(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isShorthandPropertyAssignment(parent)) return false;
  const { name, propertyName } = parent as { name?: ts.Node; propertyName?: ts.Node };
  return name === node || propertyName === node;
}

/** Whether a parameter or local variable hides the top-level name. */
function isShadowed(node: ts.Identifier): boolean {
  const binds = ({ name }: { name: ts.BindingName }): boolean =>
    ts.isIdentifier(name)
      ? name.text === node.text
      : name.elements.some((element) => ts.isBindingElement(element) && binds(element));
  const declares = (scope: ts.Node): boolean => {
    if (ts.isFunctionLike(scope)) return scope.parameters.some(binds);
    if (!ts.isBlock(scope)) return false;
    const variables = scope.statements.filter(ts.isVariableStatement);
    return variables.some(({ declarationList }) => declarationList.declarations.some(binds));
  };
  return ts.findAncestor(node, declares) !== undefined;
}

/** The members that are taken from a namespace, by `space.name` or `const { name } = space`. */
function membersOf({ parent }: ts.Identifier): string[] {
  if (ts.isPropertyAccessExpression(parent)) return [parent.name.text];
  if (!ts.isVariableDeclaration(parent) || !ts.isObjectBindingPattern(parent.name)) return [];
  return parent.name.elements.map(({ name, propertyName = name }) => propertyName.getText());
}

/** The protocol's declarations that a statement uses as values. */
function usedBy(statement: ts.Statement, imported: ReadonlyMap<string, string>): DeclarationId[] {
  const { fileName } = statement.getSourceFile();
  const used: DeclarationId[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node) || ts.isImportDeclaration(node)) return;
    if (!ts.isIdentifier(node)) return ts.forEachChild(node, visit);
    const origin = imported.get(node.text) ?? `${fileName}#${node.text}`;
    if (!origin.startsWith(protocolFolder) || isPropertyOrDeclarationName(node) || isShadowed(node))
      return;
    if (origin.includes('#')) used.push(origin);
    else used.push(...membersOf(node).map((name) => `${origin}#${name}`));
  };
  visit(statement);
  return used;
}

function declaredBy(statement: ts.Statement): string[] {
  if (ts.isVariableStatement(statement))
    return statement.declarationList.declarations.map(({ name }) => name.getText());
  const isNamed = ts.isFunctionDeclaration(statement) || ts.isClassDeclaration(statement);
  return isNamed && statement.name ? [statement.name.text] : [];
}

function statementsUnder(
  files: FileSet,
  folder: string,
): { path: string; declared: string[]; used: DeclarationId[] }[] {
  return [...files].flatMap(([path, text]) => {
    const mayUseProtocol = path.startsWith(protocolFolder) || text.includes('protocol/');
    if (!path.startsWith(folder) || !isCode(path) || !mayUseProtocol) return [];
    const source = parse(path, text);
    const imported = importedNames(source);
    return source.statements.map((statement) => {
      return { path, declared: declaredBy(statement), used: usedBy(statement, imported) };
    });
  });
}

/**
 * Returns the protocol declarations that the database uses, directly or through other protocol
 * code. Uses in `src/recorded` do not count, since that code only checks the database.
 */
function usedInProduction(files: FileSet): Set<DeclarationId> {
  const callees = new Map<DeclarationId, DeclarationId[]>();
  const reachable = new Set<DeclarationId>();
  for (const { path, declared, used } of statementsUnder(files, 'src/')) {
    if (path.startsWith(protocolFolder))
      for (const name of declared) callees.set(`${path}#${name}`, used);
    else if (!path.startsWith('src/recorded/')) for (const id of used) reachable.add(id);
  }
  // A set's iterator also visits the elements that are added meanwhile.
  for (const id of reachable) for (const callee of callees.get(id) ?? []) reachable.add(callee);
  return reachable;
}

export function boundCodeRunsInProduction(files: FileSet): Violation[] {
  const inProduction = usedInProduction(files);
  const violations = new Map<string, Violation>();
  for (const { path, used } of statementsUnder(files, 'test/triad/bindings/')) {
    for (const id of used) {
      const [file, name] = id.split('#');
      if (inProduction.has(id) || name === invariantsExport) continue;
      const message = `uses ${name} of ${file}, which no production code uses`;
      violations.set(`${path} ${id}`, { path, message });
    }
  }
  return [...violations.values()];
}
