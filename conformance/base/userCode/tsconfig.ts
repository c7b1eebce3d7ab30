/**
 * Reads one tsconfig, with those that it extends. These options decide how users' code runs:
 *
 * - `experimentalDecorators`: whether decorators are experimental or standard.
 * - `emitDecoratorMetadata`, `strictNullChecks`: the types that NestJS and TypeORM read, including
 *   imported enums and aliases.
 * - `useDefineForClassFields`, `target`: whether a declared field is reset to `undefined`, and when
 *   fields are set.
 * - `module`, and `type` in package.json: what an import of CommonJS gives, and whether imports run
 *   before other code.
 * - `verbatimModuleSyntax`: whether an unused import runs, except in the binding itself.
 * - `paths`, `baseUrl`, `customConditions`: aliases.
 * - `jsx` and its factories: what JSX calls. `preserve` counts as `react-jsx`.
 *
 * So an edit to a tsconfig invalidates cached results, and reloads the explorer.
 */
import { dirname, isAbsolute, join, resolve } from 'node:path';
import {
  createFilesMatcher,
  createPathsMatcher,
  parseTsconfig,
  type TsConfigJson,
} from 'get-tsconfig';
import { isObject } from '../collections/isObject.ts';
import { UsageError } from '../errors/usageError.ts';
import { isFile } from '../io/isFile.ts';
import { NotUtf8Error, readText } from '../io/utf8.ts';
import { typescript } from './compiler/typescript.ts';
import { findPackage, readManifestField } from './installedPackages.ts';

export type CompilerOptions = TsConfigJson.CompilerOptions;

export interface Tsconfig {
  readonly path: string;
  /** The files that were read for it. */
  readonly files: readonly string[];
  /** With the defaults of the project's TypeScript. Absent after an `error` or a `missingBase`. */
  readonly options?: CompilerOptions;
  readonly error?: UsageError;
  /** What it extends, if that file does not exist. */
  readonly missingBase?: string;
  /** The tsconfigs of the projects that it references. */
  readonly references: readonly string[];
  readonly exclude?: readonly string[] | undefined;
  readonly includes?: (file: string) => boolean;
  /** The paths that an import may stand for, by `paths` and `baseUrl`. */
  readonly aliasTargets?: ((specifier: string) => string[]) | null;
}

export class TsconfigError extends UsageError {
  constructor(path: string, reason: string) {
    const next = 'Correct the tsconfig, which decides how the code is compiled.';
    super('load-failed', `${path} is not a valid tsconfig: ${reason}`, next);
  }
}

export function readTsconfig(path: string): Tsconfig {
  const calls = new FileCalls();
  const tsconfig = interpret(path, calls);
  const texts = textsRead(calls);
  const files = [...texts.keys()];
  if (calls.encodingError !== undefined)
    return {
      path,
      files: [...new Set([path, ...files])],
      references: [],
      error: calls.encodingError,
    };
  // get-tsconfig skips what it cannot parse, which would drop options silently.
  for (const [file, text] of texts) {
    const reason = findSyntaxError(text);
    if (reason !== undefined)
      return { path, files, references: [], error: new TsconfigError(file, reason) };
  }
  return { path, files, references: [], ...tsconfig };
}

const fileReadBy = (call: string): string | undefined => /^readFileSync:(.*):utf8$/.exec(call)?.[1];

/** get-tsconfig's cache of calls to the file system. Like tsc, it allows backslashes in paths. */
class FileCalls extends Map<string, string> {
  /** get-tsconfig replaces the error of a read by one without a reason. */
  encodingError: NotUtf8Error | undefined;

  override get(call: string): string | undefined {
    const file = fileReadBy(call);
    try {
      if (file !== undefined && !this.has(call))
        this.set(call, readText(file).replaceAll('\\\\', '/'));
    } catch (error) {
      if (error instanceof NotUtf8Error) this.encodingError = error;
      throw error;
    }
    return super.get(call);
  }
}

/** get-tsconfig shows which files it has read only in that cache. */
function textsRead(calls: ReadonlyMap<string, string>): Map<string, string> {
  const texts = new Map<string, string>();
  for (const [call, result] of calls) {
    const file = fileReadBy(call);
    if (file !== undefined) texts.set(resolve(file), result);
  }
  return texts;
}

function interpret(path: string, calls: Map<string, string>): Partial<Tsconfig> {
  const folder = dirname(path);
  try {
    const config = parseTsconfig(path, calls);
    const { compilerOptions: options = {}, references = [] } = withoutNulls(config);
    const reason = findInvalidOption(options);
    if (reason !== undefined) return { error: new TsconfigError(path, reason) };
    const matchFile = createFilesMatcher({ path, config }, process.platform === 'linux');
    return {
      options: { ...defaultsIn(folder, options), ...withoutNulls(options) },
      references: references
        .map((each) => resolve(folder, each.path))
        .map((each) => (each.endsWith('.json') ? each : join(each, 'tsconfig.json')))
        .filter(isFile),
      exclude: config.exclude,
      includes: (file) => matchFile(file) !== undefined,
      aliasTargets: createPathsMatcher({
        path,
        config: { compilerOptions: withUsablePaths(options) },
      }),
    };
  } catch (cause) {
    const { message } = cause as Error;
    const base = /^File '(.*)' not found/.exec(message)?.[1];
    // A correct project may lack it: before an install or a generator, or in a partial checkout.
    if (base !== undefined) return { missingBase: base };
    return { error: new TsconfigError(path, message) };
  }
}

/**
 * tsc reports these mistakes in `paths`, but still builds the code, and so do bundlers. Without
 * `baseUrl`, a target such as `src/*` is relative to its tsconfig. A second `*` matches nothing.
 */
function withUsablePaths(options: CompilerOptions): CompilerOptions {
  if (!options.paths) return options;
  const isPattern = (text: string): boolean => text.indexOf('*') === text.lastIndexOf('*');
  const withDot = (target: string): string => (isAbsolute(target) ? target : `./${target}`);
  const entries = Object.entries(options.paths)
    .filter(([alias]) => isPattern(alias))
    .map(([alias, targets]) => [alias, targets.filter(isPattern).map(withDot)] as const);
  return { ...options, paths: Object.fromEntries(entries) };
}

/** In a tsconfig, null restores the default. */
function withoutNulls<T extends object>(settings: T): T {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== null)) as T;
}

/** TypeScript 6 changed these defaults. A project that has no TypeScript gets the newer ones. */
function defaultsIn(folder: string, { strict }: CompilerOptions): CompilerOptions {
  const installed = findPackage(folder, 'typescript');
  const version = installed && readManifestField(join(installed, 'package.json'), 'version');
  return version !== undefined && Number.parseInt(version) < 6
    ? { target: 'es5', module: 'commonjs' }
    : { target: 'esnext', module: 'esnext', strictNullChecks: strict ?? true };
}

const flags = [
  'emitDecoratorMetadata',
  'experimentalDecorators',
  'useDefineForClassFields',
  'verbatimModuleSyntax',
] as const;

/** Checks only what the loader uses, because a later TypeScript may have further options. */
function findInvalidOption(options: CompilerOptions): string | undefined {
  if (typeof options !== 'object' || Array.isArray(options))
    return 'compilerOptions must be an object';
  if (!/^es([356]|20\d\d|next)$/.test(options.target ?? 'esnext'))
    return `there is no target ${options.target}`;
  const flag = flags.find((name) => typeof (options[name] ?? false) !== 'boolean');
  return flag && `${flag} must be true or false`;
}

const stringOrComment = /("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g;
const trailingComma = /,(?=\s*[}\]])/g;

function findSyntaxError(text: string): string | undefined {
  try {
    const json = text.replace(stringOrComment, '$1 ').replace(trailingComma, '').trim();
    return isObject(JSON.parse(json)) ? undefined : 'it must hold an object';
  } catch {
    // The compiler has the last word, but is too slow to load for a valid file.
    const ts = typescript();
    const { error } = ts.parseConfigFileTextToJson('tsconfig.json', text);
    if (error === undefined) return undefined;
    const line = text.slice(0, error.start).split('\n').length;
    return `line ${line}: ${ts.flattenDiagnosticMessageText(error.messageText, ' ')}`;
  }
}
