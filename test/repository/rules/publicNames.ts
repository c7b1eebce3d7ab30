/**
 * Checks that the package's entry points export the public names, and no others. A name is public if
 * the manual or a generated file shows it, or if it is a type in such a name's signature.
 *
 * The manual shows a name in its entry's row of the table of imports, or by importing it in an
 * example. A mention elsewhere does not count, because names such as `find` and `set` are also words.
 */
import { posix } from 'node:path';
import ts from 'typescript';
import { parse, type FileSet, type Violation } from './fileSet.ts';
import { pagesOf } from './links.ts';

const tablePage = 'docs/bisim/reference/commands.md';

interface ShownName {
  readonly specifier: string;
  readonly name: string;
  readonly path: string;
}

/** Maps the specifier of each public entry to its source. An internal entry has no declarations. */
function entriesOf(files: FileSet): Map<string, string> {
  const { exports = {} } = JSON.parse(files.get('package.json')!) as {
    exports?: Record<string, { types?: string }>;
  };
  const entries = new Map<string, string>();
  for (const [subpath, { types }] of Object.entries(exports))
    if (types !== undefined)
      entries.set(posix.join('bisim', subpath), types.replace(/^\.\/dist\/(.*)\.d\.ts$/, '$1.ts'));
  return entries;
}

function listedNames(files: FileSet): ShownName[] {
  const rows = (files.get(tablePage) ?? '').matchAll(/^\| `(bisim(?:\/\w+)?)` +\|(.*)$/gm);
  return [...rows].flatMap(([, specifier = '', cells = '']) =>
    [...cells.matchAll(/`(\w+)`/g)].map(([, name = '']) => ({ specifier, name, path: tablePage })),
  );
}

/** The toolkit imports itself by relative paths, so its imports of `bisim` are in what it generates. */
function importedNames(files: FileSet): ShownName[] {
  const toolkit = [...files].filter(([path]) => path.startsWith('conformance/'));
  const statement = /import (?:type )?\{([\w\s,]*)\} from ['"](bisim(?:\/\w+)?)['"]/g;
  return [...pagesOf(files), ...toolkit].flatMap(([path, text]) =>
    [...text.matchAll(statement)].flatMap(([, list = '', specifier = '']) =>
      [...list.matchAll(/(?:type )?(\w+)(?: as \w+)?/g)].map(([, name = '']) => ({
        specifier,
        name,
        path,
      })),
    ),
  );
}

function programOf(files: FileSet, roots: readonly string[]): ts.Program {
  const textOf = (path: string): string | undefined => files.get(path.slice(1));
  const options: ts.CompilerOptions = {
    noLib: true,
    types: [],
    jsx: ts.JsxEmit.Preserve,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
  };
  return ts.createProgram(
    roots.map((path) => `/${path}`),
    options,
    {
      ...ts.createCompilerHost(options),
      getCurrentDirectory: () => '/',
      directoryExists: () => true,
      fileExists: (path) => textOf(path) !== undefined,
      readFile: textOf,
      getSourceFile: (path) => parse(path, textOf(path)!),
    },
  );
}

const targetOf = (checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol =>
  symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;

function isPrivate(node: ts.Node): boolean {
  if (!ts.isClassElement(node)) return false;
  const hasPrivateName = node.name !== undefined && ts.isPrivateIdentifier(node.name);
  return hasPrivateName || (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) !== 0;
}

/** The types that the declarations name outside their bodies, and those that these types name in turn. */
function typesIn(checker: ts.TypeChecker, declarations: readonly ts.Node[]): Set<ts.Symbol> {
  const reached = new Set<ts.Symbol>();
  const add = (name: ts.Node): void => {
    const symbol = checker.getSymbolAtLocation(name);
    if (symbol !== undefined) reached.add(targetOf(checker, symbol));
  };
  const visit = (node: ts.Node): void => {
    if (ts.isBlock(node) || isPrivate(node)) return;
    if (ts.isTypeReferenceNode(node)) add(node.typeName);
    if (ts.isExpressionWithTypeArguments(node)) add(node.expression);
    node.forEachChild(visit);
  };
  declarations.forEach(visit);
  for (const symbol of reached) symbol.declarations?.forEach(visit);
  return reached;
}

const isTypeOnly = (checker: ts.TypeChecker, symbol: ts.Symbol): boolean =>
  (targetOf(checker, symbol).flags & ts.SymbolFlags.Value) === 0 ||
  symbol.declarations!.some(ts.isTypeOnlyImportOrExportDeclaration);

export function entriesExportPublicNames(files: FileSet): Violation[] {
  const entries = entriesOf(files);
  const program = programOf(files, [...entries.values()]);
  const checker = program.getTypeChecker();
  const exported = [...entries].flatMap(([specifier, path]) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(`/${path}`)!)!;
    return checker
      .getExportsOfModule(module)
      .map((symbol) => ({ specifier, name: symbol.name, path, symbol }));
  });
  const shown = [...listedNames(files), ...importedNames(files)];
  const isAmong = (names: readonly ShownName[], { specifier, name }: ShownName): boolean =>
    names.some((other) => other.specifier === specifier && other.name === name);
  const declarations = exported
    .filter((each) => isAmong(shown, each))
    .flatMap(({ symbol }) => targetOf(checker, symbol).declarations ?? []);
  // An entry declares its matchers by augmenting Vitest's module.
  const augmentations = [...entries.values()].flatMap((path) =>
    program.getSourceFile(`/${path}`)!.statements.filter(ts.isModuleDeclaration),
  );
  const inSignatures = typesIn(checker, [...declarations, ...augmentations]);
  const isSignatureType = (symbol: ts.Symbol): boolean =>
    isTypeOnly(checker, symbol) && inSignatures.has(targetOf(checker, symbol));
  const missing = shown.filter((each) => !isAmong(exported, each));
  const unshown = exported.filter((each) => !isAmong(shown, each) && !isSignatureType(each.symbol));
  return [
    ...missing.map(({ path, specifier, name }) => ({
      path,
      message: `shows ${name}, which ${specifier} does not export`,
    })),
    ...unshown.map(({ path, name }) => ({
      path,
      message: `exports ${name}, which is not public: remove it, or list it in ${tablePage}`,
    })),
  ];
}
