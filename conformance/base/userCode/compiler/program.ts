/**
 * Creates the TypeScript program of one module. That is the module alone, unless its code
 * depends on types: for `@Column() state: State`, tsc records `String` if State is an enum or a union of
 * strings, wherever it is declared. The program then also has the files that declare those types.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  compilerPath,
  findNodes,
  namesIn,
  parseSource,
  typescript,
  type TS,
} from './typescript.ts';

export interface TypeSources {
  /** Returns undefined if there is no such file. */
  readonly read: (path: string) => string | undefined;
  readonly withoutAlias: (importer: string, specifier: string) => string;
}

const libraryName = '/lib.d.ts';
let library: TS.SourceFile | undefined;

/** Later built-in classes stay unknown, so the compiled code looks them up when it runs. */
function parseLibrary(): TS.SourceFile {
  const es5 = readFileSync(join(dirname(compilerPath()), 'lib.es5.d.ts'), 'utf8');
  const declarations = es5.replaceAll(/^\/\/\/.*/gm, '');
  return parseSource(libraryName, `${declarations}\ndeclare var Promise: new () => unknown;`);
}

const parsedByPath = new Map<string, TS.SourceFile>();

function parseImported(path: string, text: string | undefined): TS.SourceFile | undefined {
  if (text === undefined) return undefined;
  if (parsedByPath.get(path)?.text !== text) parsedByPath.set(path, parseSource(path, text));
  return parsedByPath.get(path);
}

/** The rest of a host that supplies and resolves its modules itself. */
const hostWithoutFiles: Omit<TS.CompilerHost, 'getSourceFile'> = {
  fileExists: () => false,
  readFile: () => undefined,
  writeFile: () => undefined,
  getDefaultLibFileName: () => libraryName,
  getCanonicalFileName: (path) => path,
  useCaseSensitiveFileNames: () => true,
  getCurrentDirectory: () => '',
  getNewLine: () => '\n',
};

export function programOf(
  module: TS.SourceFile,
  options: TS.CompilerOptions,
  types?: TypeSources,
): TS.Program {
  const host: TS.CompilerHost = {
    ...hostWithoutFiles,
    getSourceFile: (path) => {
      if (path === module.fileName) return module;
      if (path === libraryName) return (library ??= parseLibrary());
      return parseImported(path, types?.read(path));
    },
    resolveModuleNameLiterals: (literals, _path, _reference, _options, importer) => {
      const needed = new Set(types && typeNamesIn(importer, importer === module));
      return literals.map((literal) =>
        types && mayImport(literal, needed)
          ? resolveTypes(importer.fileName, literal.text, types)
          : { resolvedModule: undefined },
      );
    },
  };
  const isAlone = types === undefined;
  const scope = { noLib: isAlone, noResolve: isAlone, types: [], allowJs: true };
  return typescript().createProgram([module.fileName], { ...options, ...scope }, host);
}

/** The names on which a recorded type may depend. The members of an imported class do not matter. */
function typeNamesIn(file: TS.SourceFile, isCompiled: boolean): string[] {
  const ts = typescript();
  const declaresType = (node: TS.Node): boolean =>
    ts.isTypeAliasDeclaration(node) ||
    ts.isEnumDeclaration(node) ||
    ts.isVariableStatement(node) ||
    ts.isInterfaceDeclaration(node) ||
    ts.isExportDeclaration(node) ||
    ts.isExportAssignment(node) ||
    (isCompiled && ts.isTypeReferenceNode(node));
  return findNodes(file, declaresType, ts.isBlock).flatMap((node) => namesIn(node, ts.isBlock));
}

/** Following every import would parse most of the project, and its packages, for each module. */
function mayImport({ parent }: TS.StringLiteralLike, names: ReadonlySet<string>): boolean {
  const ts = typescript();
  if (ts.isImportDeclaration(parent)) return namesIn(parent).some((name) => names.has(name));
  return !ts.isCallExpression(parent);
}

function resolveTypes(
  importer: string,
  specifier: string,
  { read, withoutAlias }: TypeSources,
): TS.ResolvedModuleWithFailedLookupLocations {
  const ts = typescript();
  const options = { moduleResolution: ts.ModuleResolutionKind.Bundler };
  const { resolvedModule } = ts.resolveModuleName(
    withoutAlias(importer, specifier),
    importer,
    options,
    {
      readFile: read,
      fileExists: (path) => read(path) !== undefined,
      realpath: (path) => ts.sys.realpath!(path),
    },
  );
  return {
    resolvedModule: /tsx?$/.test(resolvedModule?.extension ?? '') ? resolvedModule : undefined,
  };
}
