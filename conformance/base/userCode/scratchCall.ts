/**
 * Finds a call of `scratchDatabase` that a binding is certain to make. It follows imports and calls of
 * top-level functions, and enters no branch, since a binding without a scratch database must keep its connections.
 */
import { readFileSync } from 'node:fs';
import { cached } from '../collections/cached.ts';
import { directImports, isProjectFile } from './codeClosure.ts';
import { findNodes, namesIn, parseSource, typescript, type TS } from './compiler/typescript.ts';
import { isTypeScript } from './projectBuild.ts';

type Found = TS.CallExpression | undefined;

export const sourceName: RegExp = /\.[cm]?[jt]sx?$/;

/** Returns the source text that gives the call its `url`, which may be empty, or undefined without such a call. */
export function findScratchCall(entry: string): string | undefined {
  const call = new CallFinder(entry).inModule(entry);
  if (call === undefined) return undefined;
  const [url] = findNodes(call, (node) => isMember(node, 'url'));
  if (url === undefined) return '';
  const variables = namesIn(url).flatMap((name) => valueOf(call.getSourceFile(), name) ?? []);
  return [url, ...variables].map((node) => node.getText()).join(' ');
}

const isMember = (node: TS.Node, name: string): boolean =>
  typescript().isObjectLiteralElementLike(node) && node.name?.getText() === name;

/** The function, or the initial value of the variable, that has this name at the top level. */
function valueOf(file: TS.SourceFile, name: string): TS.Node | undefined {
  const ts = typescript();
  const variable = file.statements
    .filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => declarationList.declarations)
    .find((each) => each.name.getText() === name);
  const functions = file.statements.filter(ts.isFunctionDeclaration);
  return variable?.initializer ?? functions.findLast((each) => each.name?.text === name);
}

function isBranch(node: TS.Node): boolean {
  const ts = typescript();
  if (ts.isBinaryExpression(node)) return ['&&', '||', '??'].includes(node.operatorToken.getText());
  return (
    ts.isIfStatement(node) ||
    ts.isConditionalExpression(node) ||
    ts.isSwitchStatement(node) ||
    ts.isCatchClause(node) ||
    ts.isIterationStatement(node, false)
  );
}

/** TypeScript erases an import of which only types are used. */
function isErased(node: TS.ImportDeclaration): boolean {
  const ts = typescript();
  const file = node.getSourceFile();
  if (node.importClause === undefined || !isTypeScript(file.fileName)) return false;
  const values = namesIn(file, (each) => ts.isTypeNode(each) || ts.isImportDeclaration(each));
  return !namesIn(node.importClause).some((name) => values.includes(name));
}

/** The project's source file that an import names, if there is one. */
export function filesOf(specifier: TS.Expression | undefined): string[] {
  if (specifier === undefined || !typescript().isStringLiteralLike(specifier)) return [];
  const files = directImports(specifier.getSourceFile().fileName, [specifier.text]);
  return files.filter((path) => isProjectFile(path) && sourceName.test(path)).slice(0, 1);
}

class CallFinder {
  readonly #parse = cached((path: string) => parseSource(path, readFileSync(path, 'utf8')));
  readonly #entered = new Set<TS.Node>();

  constructor(private readonly entry: string) {}

  inModule(path: string | undefined): Found {
    return path === undefined ? undefined : this.#enter(this.#parse(path));
  }

  /** Searches a module or a function, up to the first place at which it may return. */
  #enter(scope: TS.Node): Found {
    const ts = typescript();
    if (this.#entered.has(scope)) return undefined;
    this.#entered.add(scope);
    const found = scope.forEachChild((child) => this.#visit(child));
    const [exit] = findNodes(
      scope,
      ts.isReturnStatement,
      (node) => node !== scope && ts.isFunctionLike(node),
    );
    return found && found.position < (exit?.end ?? Infinity) ? found.call : undefined;
  }

  /** `position` is where the way to the call leaves `node`. */
  #visit(node: TS.Node): { call: TS.CallExpression; position: number } | undefined {
    const ts = typescript();
    const call = this.#follow(node);
    if (call !== undefined) return { call, position: node.pos };
    if (isBranch(node) || ts.isFunctionLike(node) || ts.isClassLike(node)) return undefined;
    return node.forEachChild((child) => this.#visit(child));
  }

  #follow(node: TS.Node): Found {
    const ts = typescript();
    if (ts.isImportDeclaration(node) && !isErased(node))
      return this.inModule(filesOf(node.moduleSpecifier)[0]);
    if (ts.isExportDeclaration(node) && !node.isTypeOnly)
      return this.inModule(filesOf(node.moduleSpecifier)[0]);
    if (ts.isCallExpression(node)) return this.#followCall(node);
    const isStart =
      ts.isFunctionLike(node) && [node, node.parent].some((each) => isMember(each, 'start'));
    return isStart && node.getSourceFile() === this.#parse(this.entry)
      ? this.#enter(node)
      : undefined;
  }

  #followCall(call: TS.CallExpression): Found {
    const ts = typescript();
    const file = call.getSourceFile();
    const callee = call.expression.getText();
    if (callee === 'import' || callee === 'require')
      return this.inModule(filesOf(call.arguments[0])[0]);
    const [imported] = file.statements
      .filter(ts.isImportDeclaration)
      .flatMap((each) => findNodes(each, ts.isImportSpecifier) as TS.ImportSpecifier[])
      .filter(({ name }) => name.text === callee);
    const name = imported?.propertyName?.text ?? callee;
    const [path] = filesOf(imported?.parent.parent.parent.moduleSpecifier);
    const value = valueOf(path === undefined ? file : this.#parse(path), name);
    if (value !== undefined && ts.isFunctionLike(value)) return this.#enter(value);
    return /(^|\.)scratchDatabase$/.test(name) ? call : undefined;
  }
}
