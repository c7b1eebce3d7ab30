/** Compiles one module into the body of a CommonJS function, with an inline source map. */
import { Script } from 'node:vm';
import { isStrict, linkThis, parsesAsCommonJs } from './commonJs.ts';
import { decoratorKindOf, type DecoratorKind } from './decorators.ts';
import { keepLines } from './keepLines.ts';
import {
  hoistImports,
  linkDeclarations,
  linkExpressions,
  needsHoisting,
  withCommonJsLinker,
  withLinker,
} from './linkImports.ts';
import { firstParseError, ParseError } from './parseError.ts';
import { programOf, type TypeSources } from './program.ts';
import { parseSource, typescript, type TS } from './typescript.ts';
import { reexportsOf } from './reexports.ts';

/** The options that change what code does when it runs. Most have their names in a tsconfig. */
export interface Semantics {
  /** Absent if no tsconfig decides it. */
  readonly decorators?: DecoratorKind;
  /** In tsc's CommonJS, an import runs where it stands, and some re-exports are only copies. */
  readonly isCommonJsBuild?: boolean;
  /** Set for JavaScript that Node runs as CommonJS, unless its syntax forbids that. */
  readonly mayBeCommonJs?: boolean;
  readonly useDefineForClassFields: boolean;
  readonly emitDecoratorMetadata?: boolean;
  readonly strictNullChecks?: boolean;
  readonly verbatimModuleSyntax?: boolean;
  readonly jsx?: string | undefined;
  readonly jsxFactory?: string | undefined;
  readonly jsxFragmentFactory?: string | undefined;
  readonly jsxImportSource?: string | undefined;
}

export interface CompileRequest {
  /** Unless `types` are read, the compiled code depends only on its extension. */
  readonly path: string;
  readonly source: string;
  /** Whether the module may await its imports. A module that is required may not. */
  readonly isAsync: boolean;
  readonly semantics: Semantics;
  /** Whether it exports names from a declaration file, which tsc erases if they are types. */
  readonly exportsDeclarations: boolean;
}

export interface Compiled {
  readonly code: string;
  /** How its decorators were compiled, if it has any. */
  readonly decorators?: DecoratorKind | undefined;
}

/** The name of the source in the inline map, which serves every file with the same content. */
const ownSource = '#source';

/** Throws a ParseError if the source is invalid. */
export function compile(request: CompileRequest, types?: TypeSources): Compiled {
  const { path, source, semantics } = request;
  // With its own extension, an `.mts` file would stay an ES module.
  const name = path.replace(/\.[cm]?([jt]sx?)$|$/, (_, language = 'js') => `.${language}`);
  const file = parseSource(name, source.replace(/^#!/, '//'));
  // Without a tsconfig, decorators are the experimental ones.
  const decorators = decoratorKindOf(file, path, semantics.decorators ?? 'experimental');
  const usedTypes = decorators !== undefined || request.exportsDeclarations ? types : undefined;
  const program = programOf(file, compilerOptionsOf(semantics, decorators), usedTypes);
  const isCommonJs = semantics.mayBeCommonJs === true && parsesAsCommonJs(source);
  // TypeScript objects to some syntax of sloppy mode, such as octal literals.
  const error = isCommonJs ? undefined : firstParseError(program, file, path);
  if (error !== undefined) throw error;
  const { code, mappings } = keepLines(emit(program, file, request, isCommonJs), file);
  checkSyntax(code, request);
  const map = { version: 3, sources: [ownSource], sourcesContent: [source], names: [], mappings };
  const url = `data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString('base64')}`;
  return { code: `${code}\n//# sourceMappingURL=${url}`, decorators };
}

function compilerOptionsOf(semantics: Semantics, decorators?: DecoratorKind): TS.CompilerOptions {
  const options = {
    ...semantics,
    experimentalDecorators: decorators === 'experimental',
    // The other modes leave JSX to a bundler.
    jsx: /^react(-jsx(dev)?)?$/.test(semantics.jsx ?? '') ? semantics.jsx : 'react-jsx',
    target: 'es2023',
    module: 'commonjs',
    // The linker gives CommonJS modules their default export.
    esModuleInterop: false,
    // A constant that was inlined from another file would hide that file's mutants.
    isolatedModules: true,
    noCheck: true,
    strict: false,
    removeComments: true,
    sourceMap: true,
    newLine: 'lf',
    // Nothing is written, but the compiler refuses an output that has the path of its input.
    outDir: '/compiled',
  };
  return typescript().convertCompilerOptionsFromJson(options, '/').options;
}

function emit(
  program: TS.Program,
  file: TS.SourceFile,
  { isAsync, semantics }: CompileRequest,
  isCommonJs: boolean,
): { code: string; mappings: string } {
  const emitted = { code: '', mappings: '' };
  const write = (name: string, text: string): void => {
    if (name.endsWith('.map')) emitted.mappings = (JSON.parse(text) as typeof emitted).mappings;
    else emitted.code = text.slice(0, text.lastIndexOf('//# sourceMappingURL='));
  };
  const isHoisted = !semantics.isCommonJsBuild || needsHoisting(file);
  const before = isHoisted ? [hoistImports, linkExpressions] : [linkExpressions];
  const { emitSkipped } = program.emit(file, write, undefined, false, {
    before: isCommonJs ? [...before, linkThis] : before,
    after: [linkDeclarations(isAsync)],
  });
  if (emitSkipped) throw new Error(`TypeScript produced no code for ${file.fileName}`);
  const mappings = `;${emitted.mappings}`;
  if (isCommonJs) return { code: withCommonJsLinker(emitted.code, isStrict(file)), mappings };
  const isEsModule = !semantics.isCommonJsBuild && typescript().isExternalModule(file);
  const reexports = isEsModule ? reexportsOf(file) : undefined;
  return { code: withLinker(emitted.code, reexports), mappings };
}

/** TypeScript leaves some syntax errors to its type checker. A mutant that has one is not killed. */
function checkSyntax(code: string, { path, isAsync }: CompileRequest): void {
  try {
    void new Script(`(${isAsync ? 'async ' : ''}function () { ${code}\n})`, { filename: '' });
  } catch (error) {
    const { message, stack = '' } = error as Error;
    // V8's line is available only as the start of the stack.
    throw new ParseError(message, path, Number(/^:(\d+)/.exec(stack)?.[1] ?? 1), 0);
  }
}
