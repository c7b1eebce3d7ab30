/**
 * Decides which JavaScript modules Node may load itself. Node would load the TypeScript that such a
 * module imports too: a second time, without its tsconfig, and without coverage.
 *
 *     binding.ts -> pump.js -> errors.ts    pump.js is compiled, and imports through our linker
 *     binding.ts -> util.js                 Node loads util.js
 *
 * Invariant: the decision depends only on the files, and not on the version of Node.
 */
import { readdirSync, readFileSync, realpathSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, resolve } from 'node:path';
import { cached } from '../collections/cached.ts';
import { isFile } from '../io/isFile.ts';
import { isProjectFile } from './codeClosure.ts';
import { parsesAsCommonJs } from './compiler/commonJs.ts';
import type { SourceImports } from './compiler/findImports.ts';
import { findPackage, isLinked, packageNameOf } from './installedPackages.ts';
import type { ImportKind } from './nodeOptions.ts';
import { isTypeScript, type ProjectBuild } from './projectBuild.ts';
import { packageEntry } from './resolveImport.ts';
import { sourceImportsOf } from './sourceImports.ts';

interface Imports {
  /** The real paths of the project's files that it names. */
  readonly files: readonly string[];
  readonly mayComputeTypeScript: boolean;
}

export const isJavaScript = (path: string): boolean => /\.[cm]?js$/.test(path);

/** The module that has `createRequire`. */
export const isModuleApi = (specifier: string): boolean => /^(node:)?module$/.test(specifier);

/** Reads each file once. Each load has its own, so that an edit takes effect. */
export class JavaScriptImports {
  readonly #build: ProjectBuild;
  readonly #importsOf = cached((path: string) => this.#readImports(path));
  readonly #leftToNode = new Set<string>();
  readonly isCommonJs: (path: string) => boolean = cached(
    (path: string) =>
      this.#build.semanticsOf(path).mayBeCommonJs === true &&
      parsesAsCommonJs(readFileSync(path, 'utf8')),
  );

  constructor(build: ProjectBuild) {
    this.#build = build;
  }

  /** Whether a real path is the project's JavaScript, and leads to TypeScript through any imports. */
  leadsToTypeScript(path: string): boolean {
    if (!isJavaScript(path) || !isProjectFile(path)) return false;
    const reached = new Set([path]);
    for (const file of reached) {
      if (isTypeScript(file)) return true;
      if (!isJavaScript(file) || this.#leftToNode.has(file)) continue;
      const imports = this.#importsOf(file);
      if (imports.mayComputeTypeScript) return true;
      for (const each of imports.files) reached.add(each);
    }
    for (const file of reached) this.#leftToNode.add(file);
    return false;
  }

  #readImports(path: string): Imports {
    const text = readFileSync(path, 'utf8');
    const inputs = sourceImportsOf(path, text);
    const kinds: ImportKind[] = inputs.usesRequire ? ['import', 'require'] : ['import'];
    const files = inputs.specifiers
      .map((specifier) => this.#build.withoutAlias(path, specifier))
      .flatMap((name) => kinds.flatMap((kind) => fileOf(path, name, kind) ?? []));
    return {
      files: files.filter(isProjectFile),
      mayComputeTypeScript: mayComputeTypeScript(path, text, inputs),
    };
  }
}

/** Whether a name is that of a built-in module, or of a package that is no part of the project. */
export function isForeign(importer: string, name: string): boolean {
  if (isBuiltin(name) || packageNameOf(name) === 'bisim') return true;
  if (/^(\.|\/|file:|[a-z]:[\\/])/i.test(name)) return false;
  if (URL.canParse(name)) return true;
  const folder = findPackage(dirname(importer), name);
  return folder !== undefined && !isLinked(folder);
}

function fileOf(importer: string, name: string, kind: ImportKind): string | undefined {
  if (isForeign(importer, name)) return undefined;
  // Node ignores the query of a URL when it looks for the file.
  const plainName = name.replace(/\?.*/, '');
  const path = resolve(dirname(importer), plainName);
  const isExact = name.startsWith('.') && isFile(path);
  return isExact ? realpathSync(path) : packageEntry(importer, plainName, kind);
}

/**
 * Whether a name that the file computes may be that of TypeScript. Builds stay with Node, and so does
 * CommonJS that names no such extension, because it may be a bundle or rely on `require.cache`.
 */
function mayComputeTypeScript(path: string, text: string, inputs: SourceImports): boolean {
  const isComputed = inputs.computesName;
  if (!isComputed && !inputs.specifiers.some(isModuleApi)) return false;
  if (text.includes('//# sourceMappingURL=')) return false;
  if (/\.[cm]?tsx?['"`]/.test(text)) return true;
  const isSource = (name: string): boolean => isTypeScript(name) && !/\.d\.[cm]?ts$/.test(name);
  return isComputed && !inputs.usesRequire && readdirSync(dirname(path)).some(isSource);
}
