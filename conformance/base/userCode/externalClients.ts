/**
 * Tells an external store on PostgreSQL from any other, such as a cache. An import may set up the
 * former, and runs before `start` shows what it wraps, so only the source can tell.
 *
 * It follows the first argument of `interleave` to the declarations, assignments and arguments that make
 * it up. If they import no known client of PostgreSQL, the imports stay read-only.
 */
import { readFileSync } from 'node:fs';
import { extname } from 'node:path';
import { hostWithoutFiles, libraryName, parseLibrary } from './compiler/program.ts';
import { findNodes, parseSource, typescript, type TS } from './compiler/typescript.ts';
import { filesOf } from './scratchCall.ts';

const clientPackage =
  /\b(pg|postgres(ql)?|knex|kysely|drizzle|prisma|typeorm|sequelize|mikro-orm|slonik|objection|massive|graphile|neondatabase)\b/;

/** Those of the `candidates` that wrap a client of PostgreSQL. `sources` has all files of the binding. */
export function wrappersOfPostgres(
  candidates: readonly string[],
  sources: readonly string[],
): string[] {
  if (candidates.length === 0) return [];
  const program = programOfSources(sources);
  const flow = new ValueFlow(program);
  return candidates.filter((path) => {
    const calls = findNodes(program.getSourceFile(path)!, mayWrapExternal) as TS.CallExpression[];
    return calls.some((call) => flow.partsOf(call.arguments[0]!).some(isClient));
  });
}

function programOfSources(sources: readonly string[]): TS.Program {
  const host: TS.CompilerHost = {
    ...hostWithoutFiles,
    getSourceFile: (path) =>
      path === libraryName ? parseLibrary() : parseSource(path, readFileSync(path, 'utf8')),
    resolveModuleNameLiterals: (literals) =>
      literals.map((literal) => {
        const [path] = filesOf(literal);
        if (path === undefined) return { resolvedModule: undefined };
        return { resolvedModule: { resolvedFileName: path, extension: extname(path) } };
      }),
  };
  const options = { noResolve: true, allowJs: true, types: [] };
  return typescript().createProgram(sources, options, host);
}

function mayWrapExternal(node: TS.Node): boolean {
  const ts = typescript();
  if (!ts.isCallExpression(node) || !/\binterleave$/.test(node.expression.getText())) return false;
  const [, options] = node.arguments;
  if (options === undefined) return false;
  return !ts.isObjectLiteralExpression(options) || /\bexternal\b|\.\.\./.test(options.getText());
}

function isClient(node: TS.Node): boolean {
  const ts = typescript();
  if (ts.isStringLiteralLike(node) && /^psql\b/.test(node.text)) return true;
  const isCall = ts.isCallExpression(node) && /^(import|require)$/.test(node.expression.getText());
  const statement =
    ts.findAncestor(node, ts.isImportDeclaration) ?? ts.findAncestor(node, ts.isExportDeclaration);
  const specifier = isCall ? node.arguments[0] : statement?.moduleSpecifier;
  if (specifier === undefined || !ts.isStringLiteralLike(specifier)) return false;
  const isPackage = !specifier.text.startsWith('bisim/') && filesOf(specifier).length === 0;
  return isPackage && clientPackage.test(specifier.text);
}

/** Neither the member of an interface nor a built-in says anything about a value. */
function hasValue(declaration: TS.Node): boolean {
  const ts = typescript();
  if (ts.isPropertySignature(declaration) || ts.isMethodSignature(declaration)) return false;
  return declaration.getSourceFile().fileName !== libraryName;
}

class ValueFlow {
  readonly #checker: TS.TypeChecker;
  /** By the declaration of a variable, a property or a parameter: what is assigned or passed to it. */
  readonly #givenValues = new Map<TS.Node, TS.Node[]>();

  constructor(program: TS.Program) {
    this.#checker = program.getTypeChecker();
    for (const file of program.getSourceFiles()) this.#noteGivenValues(file);
  }

  /** All nodes that may take part in making the value. */
  partsOf(value: TS.Node): TS.Node[] {
    const parts = new Set([value]);
    for (const part of parts) {
      const given = this.#givenValues.get(part) ?? [];
      for (const next of [...this.#directPartsOf(part), ...given]) parts.add(next);
    }
    return [...parts];
  }

  #directPartsOf(node: TS.Node): readonly TS.Node[] {
    const ts = typescript();
    if (ts.isPartOfTypeNode(node)) return [];
    // A string may name a module.
    if (ts.isIdentifier(node) || ts.isStringLiteralLike(node)) return this.#declarationsOf(node);
    // One member of an object or a module does not bring in the others.
    if (ts.isPropertyAccessExpression(node)) {
      const members = this.#declarationsOf(node.name);
      const isCalled = ts.isCallExpression(node.parent) && node.parent.expression === node;
      return members.length > 0 && !isCalled ? members : [...members, node.expression];
    }
    if (ts.isBindingElement(node)) {
      const name = (node.propertyName ?? node.name).getText();
      const member = this.#checker.getTypeAtLocation(node.parent).getProperty(name);
      const others = member?.declarations?.filter((each) => each !== node && hasValue(each)) ?? [];
      return others.length > 0 ? others : [node.parent.parent];
    }
    const children: TS.Node[] = [];
    node.forEachChild((child) => void children.push(child));
    return children;
  }

  #declarationsOf(name: TS.Node): readonly TS.Node[] {
    const ts = typescript();
    const symbol = ts.isShorthandPropertyAssignment(name.parent)
      ? this.#checker.getShorthandAssignmentValueSymbol(name.parent)
      : this.#checker.getSymbolAtLocation(name);
    const isAlias = symbol !== undefined && (symbol.flags & ts.SymbolFlags.Alias) !== 0;
    const target = isAlias ? this.#checker.getImmediateAliasedSymbol(symbol) : undefined;
    const declarations = [symbol, target].flatMap((each) => each?.declarations ?? []);
    return declarations.filter(hasValue);
  }

  #noteGivenValues(node: TS.Node): void {
    const ts = typescript();
    const give = (declaration: TS.Node | undefined, value: TS.Node): void => {
      if (declaration === undefined) return;
      this.#givenValues.set(declaration, [...(this.#givenValues.get(declaration) ?? []), value]);
    };
    if (ts.isBinaryExpression(node) && /^(\?\?|\|\|)?=$/.test(node.operatorToken.getText()))
      for (const declaration of this.#declarationsOf(node.left)) give(declaration, node.right);
    // Only a helper that wraps needs its arguments. Any other function is reached together with its call.
    if (ts.isCallExpression(node)) {
      const callee = this.#checker.getResolvedSignature(node)?.declaration;
      if (callee?.getSourceFile() !== undefined && /\binterleave\b/.test(callee.getText()))
        node.arguments.forEach((value, i) => give(callee.parameters[i], value));
    }
    node.forEachChild((child) => this.#noteGivenValues(child));
  }
}
