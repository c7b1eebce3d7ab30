/** Finds the modules that a source file may load. */
import { parseSource, typescript, type TS } from './typescript.ts';

export interface SourceImports {
  /** Those of imports and of calls of `require`, without the ones that import only types. */
  readonly specifiers: readonly string[];
  readonly usesRequire: boolean;
  /** Whether it may also load a module whose name is not in `specifiers`. */
  readonly computesName: boolean;
}

export function findImports(path: string, text: string): SourceImports {
  const ts = typescript();
  const specifiers = new Set<string>();
  let usesRequire = false;
  let computesName = false;
  const visit = (node: TS.Node): void => {
    if (neverRuns(node)) return;
    const specifier = specifierOf(node);
    if (specifier !== undefined) {
      if (ts.isStringLiteralLike(specifier)) specifiers.add(specifier.text);
      else computesName = true;
      usesRequire ||= ts.isExternalModuleReference(node) || isCallOfRequire(node);
    }
    computesName ||= ts.isIdentifier(node) && loadsIndirectly(node);
    node.forEachChild(visit);
  };
  visit(parseSource(path, text));
  return { specifiers: [...specifiers], usesRequire, computesName };
}

function neverRuns(node: TS.Node): boolean {
  const ts = typescript();
  // The class after `extends` has the syntax of a type.
  if (ts.isTypeNode(node)) return !ts.isExpressionWithTypeArguments(node);
  if (ts.isImportDeclaration(node))
    return node.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword;
  if (ts.isExportDeclaration(node) || ts.isImportEqualsDeclaration(node)) return node.isTypeOnly;
  return ts.isInterfaceDeclaration(node) || isAmbient(node);
}

function specifierOf(node: TS.Node): TS.Expression | undefined {
  const ts = typescript();
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return node.moduleSpecifier;
  if (ts.isExternalModuleReference(node)) return node.expression;
  if (!ts.isCallExpression(node)) return undefined;
  const isImport = node.expression.kind === ts.SyntaxKind.ImportKeyword;
  return isImport || isCallOfRequire(node) ? node.arguments[0] : undefined;
}

/** Also true for `require.resolve`, and for a local `require`, which `createRequire` may have made. */
function isCallOfRequire(node: TS.Node): boolean {
  const ts = typescript();
  if (!ts.isCallExpression(node)) return false;
  const callee = node.expression;
  const isResolve = ts.isPropertyAccessExpression(callee) && callee.name.text === 'resolve';
  const name = isResolve ? callee.expression : callee;
  return ts.isIdentifier(name) && name.text === 'require';
}

/** As in `eval(text)`, `module.require(name)` and `names.map(require)`. */
function loadsIndirectly(name: TS.Identifier): boolean {
  const ts = typescript();
  const { parent, text } = name;
  const isCalled = ts.isCallExpression(parent) && parent.expression === name;
  if (text !== 'require') return text === 'eval' && isCalled;
  if (ts.isPropertyAccessExpression(parent)) {
    const { expression, name: member } = parent;
    if (expression === name) return member.text !== 'main';
    return ts.isIdentifier(expression) && expression.text === 'module';
  }
  const isDeclared = 'name' in parent && parent.name === name;
  return !isCalled && !isDeclared && !ts.isTypeOfExpression(parent);
}

/** Whether the node begins with `declare`, and so never runs. */
function isAmbient(node: TS.Node): boolean {
  const ts = typescript();
  const modifiers = ts.canHaveModifiers(node) ? ts.getModifiers(node) : undefined;
  return modifiers?.some(({ kind }) => kind === ts.SyntaxKind.DeclareKeyword) === true;
}
