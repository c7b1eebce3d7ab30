/**
 * What the user's own build would do with a file: how it is compiled, and what its imports mean.
 *
 * A file uses the nearest tsconfig.json above it, with these exceptions:
 * - If a tsconfig.build.json beside it includes the file, that one applies, except for aliases.
 * - If it leaves the file to one of its `references`, the referenced project applies.
 * - If there is none above the file, the nearest one above the binding applies.
 * - If there is none at all, or the file is in node_modules, class fields are native and decorators
 *   are experimental.
 * An omitted option has the default of the project's TypeScript, or of version 6 if it has none.
 */
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { findTsconfig } from 'get-tsconfig';
import { cached } from '../collections/cached.ts';
import { isFile } from '../io/isFile.ts';
import type { Semantics } from './compiler/compile.ts';
import { findPackage, isLinked, moduleTypeOf } from './installedPackages.ts';
import { candidatesOf, packageEntry } from './resolveImport.ts';
import { readTsconfig, type CompilerOptions, type Tsconfig } from './tsconfig.ts';

/** The original of each folder that this thread has staged. A copy is built as its original is. */
export const originalByCopy: Map<string, string> = new Map();

export function originalOf(file: string): string {
  for (const [copy, original] of originalByCopy) {
    if (file.startsWith(copy + sep)) return join(original, relative(copy, file));
  }
  return file;
}

export const isTypeScript = (path: string): boolean => /\.[cm]?tsx?$/.test(path);

/**
 * Which imports of a file see a CommonJS module as `require` does. The others see it as Node's ES
 * modules do, for which the default export is all of `module.exports`.
 */
export type RequiredImports = 'none' | 'static' | 'all';

/** Reads each tsconfig once. Each load has its own, so that an edit takes effect. */
export class ProjectBuild {
  /** The files of the tsconfigs that have been consulted. */
  readonly configFiles: Set<string> = new Set();
  readonly #entry: string;
  readonly #nearestPath = cached((folder: string) => findTsconfig(folder));
  readonly #exists = cached((path: string) => existsSync(path));
  readonly #moduleType = cached(moduleTypeOf);
  readonly #read = cached((path: string) => {
    const tsconfig = readTsconfig(path);
    for (const file of tsconfig.files) this.configFiles.add(file);
    return tsconfig;
  });

  /** A file that has no tsconfig above it is built with that of `entry`, which imports it. */
  constructor(entry: string) {
    this.#entry = originalOf(entry);
  }

  /** By convention, a project that has a tsconfig.build.json is built with it. */
  tsconfigOf(file: string): Tsconfig | undefined {
    const own = this.editorTsconfigOf(file);
    if (own?.options === undefined || basename(own.path) !== 'tsconfig.json') return own;
    const path = join(dirname(own.path), 'tsconfig.build.json');
    if (!this.#exists(path)) return own;
    const ofBuild = this.#read(path);
    return ofBuild.includes?.(originalOf(file)) === false ? own : ofBuild;
  }

  /**
   * The nearest tsconfig, unless it leaves the file to a project that it references. Aliases come from
   * this one, because a build often drops those that lead to sources.
   */
  editorTsconfigOf(file: string): Tsconfig | undefined {
    const original = originalOf(file);
    if (!isLinked(original)) return undefined;
    const path = this.#nearestPath(dirname(original)) ?? this.#nearestPath(dirname(this.#entry));
    if (path === undefined) return undefined;
    const nearest = this.#read(resolve(path));
    if (nearest.references.length === 0 || nearest.includes!(original)) return nearest;
    const projects = this.#withReferences(nearest);
    const owner = projects.find(({ includes }) => includes?.(original));
    // A project that could not be read may be the owner.
    return owner ?? projects.find(({ options }) => options === undefined) ?? nearest;
  }

  semanticsOf(file: string): Semantics {
    if (!isTypeScript(file)) {
      const mayBeCommonJs = !this.#isEsModuleForNode(file);
      return { decorators: 'standard', useDefineForClassFields: true, mayBeCommonJs };
    }
    const options = this.tsconfigOf(file)?.options;
    if (options === undefined)
      return { useDefineForClassFields: true, emitDecoratorMetadata: true };
    const { jsx, jsxFactory, jsxFragmentFactory, jsxImportSource } = options;
    const hasNativeFields = !/^es([356]|201\d|202[01])$/.test(options.target ?? '');
    const keepsImports =
      options.verbatimModuleSyntax ??
      options.preserveValueImports ??
      (options.importsNotUsedAsValues ?? 'remove') !== 'remove';
    // No build runs a binding or a config, so their imports are always hoisted, and their types erased.
    const isEntry = originalOf(file) === this.#entry;
    return {
      decorators: options.experimentalDecorators ? 'experimental' : 'standard',
      // Without output from tsc, another tool builds the code, and those hoist imports.
      isCommonJsBuild:
        !isEntry &&
        this.#isCommonJs(file, options) &&
        !options.noEmit &&
        !options.emitDeclarationOnly,
      useDefineForClassFields: options.useDefineForClassFields ?? hasNativeFields,
      emitDecoratorMetadata: options.emitDecoratorMetadata ?? false,
      strictNullChecks: options.strictNullChecks ?? false,
      verbatimModuleSyntax: keepsImports && !isEntry,
      jsx,
      jsxFactory,
      jsxFragmentFactory,
      jsxImportSource,
    };
  }

  /** Whether it is the entry, a helper of tests, or another file that its tsconfig leaves out. */
  isOutsideBuild(file: string): boolean {
    const original = originalOf(file);
    const tsconfig = this.tsconfigOf(file);
    if (original === this.#entry || !tsconfig?.includes?.(original)) return true;
    const folders = relative(dirname(tsconfig.path), dirname(original)).split(sep);
    return folders.some((name) => /^(tests?|specs?|__tests__)$/.test(name));
  }

  requiredImportsOf(file: string): RequiredImports {
    const options = isTypeScript(file) ? this.tsconfigOf(file)?.options : undefined;
    if (options === undefined) return 'none';
    if (this.#isEsModuleForNode(file) && !this.#isCommonJs(file, options)) return 'none';
    // Bundlers agree with CommonJS here.
    return options.module?.startsWith('node') ? 'static' : 'all';
  }

  /**
   * The relative path for which a specifier is an alias, or else the specifier. A package of that name
   * wins, as it does when Node runs the output of tsc.
   */
  withoutAlias(importer: string, specifier: string): string {
    const original = originalOf(importer);
    const target = this.aliasTarget(original, specifier);
    if (target === undefined) return specifier;
    const mayBePackage = specifier.startsWith('#') || findPackage(dirname(original), specifier);
    if (mayBePackage && packageEntry(original, specifier) !== undefined) return specifier;
    return `./${relative(dirname(original), target).replaceAll(sep, '/')}`;
  }

  /** The code to which `paths`, `baseUrl` or `customConditions` lead. It may lack its extension. */
  aliasTarget(importer: string, specifier: string): string | undefined {
    const hasCode = (path: string): boolean =>
      isLinked(path) && !/\.d\.[cm]?ts$/.test(path) && candidatesOf(importer, path).length > 0;
    return this.#aliasTargets(importer, specifier).find(hasCode);
  }

  /** Where tsc looks for the types of an import. They may be in a declaration file. */
  typesSpecifier(importer: string, specifier: string): string {
    const hasTypes = (path: string): boolean =>
      candidatesOf(importer, path).length > 0 ||
      [`${path}.d.ts`, `${path}/index.d.ts`].some(isFile);
    return this.#aliasTargets(importer, specifier).find(hasTypes) ?? specifier;
  }

  #aliasTargets(importer: string, specifier: string): string[] {
    const isPath = /^(\.|file:|data:)/.test(specifier) || isAbsolute(specifier);
    const tsconfig = isPath || isBuiltin(specifier) ? undefined : this.editorTsconfigOf(importer);
    if (tsconfig?.options === undefined) return [];
    // A binding often lies outside all the projects of a solution.
    const projects = tsconfig.includes!(importer) ? [tsconfig] : this.#withReferences(tsconfig);
    const targets = projects.flatMap(({ aliasTargets }) => aliasTargets?.(specifier) ?? []);
    const { customConditions } = tsconfig.options;
    const entry = customConditions && packageEntry(importer, specifier, 'import', customConditions);
    return (entry ? [...targets, entry] : targets).map((path) => resolve(path));
  }

  #withReferences(root: Tsconfig): Tsconfig[] {
    const reached = new Set([root]);
    for (const { references } of reached) {
      for (const path of references) reached.add(this.#read(path));
    }
    return [...reached];
  }

  #isCommonJs(file: string, { module }: CompilerOptions): boolean {
    const isDecidedByNode = module?.startsWith('node') === true || /\.[cm]ts$/.test(file);
    return isDecidedByNode ? !this.#isEsModuleForNode(file) : module === 'commonjs';
  }

  #isEsModuleForNode(file: string): boolean {
    if (/\.[cm][jt]s$/.test(file)) return /\.m[jt]s$/.test(file);
    return this.#moduleType(dirname(originalOf(file))) === 'module';
  }
}
