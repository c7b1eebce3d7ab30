/** What the compiled form of a file depends on besides its text, and what the loader had to assume. */
import { dirname, sep } from 'node:path';
import { unlessThrown } from '../errors/attempt.ts';
import { cacheFolder } from '../cache/cacheFolder.ts';
import type { BuildAssumption } from './buildAssumption.ts';
import { mayHaveDecorators } from './compiler/decorators.ts';
import { ParseError } from './compiler/parseError.ts';
import { findPackage } from './installedPackages.ts';
import { findContraryConfig } from './otherCompilers.ts';
import { isTypeScript, type ProjectBuild } from './projectBuild.ts';
import { Transpiler, type Transpiled } from './transpile.ts';

const decoratorAdvice = 'Set experimentalDecorators in its tsconfig.json to what your build uses.';

export class BuildFacts {
  /** The settings of each file, in the order of their addition. */
  readonly settings: string[] = [];
  readonly assumptions: BuildAssumption[] = [];
  readonly #typeFiles = new Set<string>();
  readonly #build: ProjectBuild;
  readonly #transpiler: Transpiler;

  constructor(build: ProjectBuild) {
    this.#build = build;
    this.#transpiler = new Transpiler(build, cacheFolder('transpiled'));
  }

  /** The tsconfigs, and the files that declare the types which decorators record. */
  get files(): string[] {
    return [...new Set([...this.#build.configFiles, ...this.#typeFiles])].sort();
  }

  addFile(file: string, text: string): void {
    if (!isTypeScript(file)) return;
    const semantics = this.#build.semanticsOf(file);
    this.settings.push(JSON.stringify([semantics, this.#build.requiredImportsOf(file)]));
    const tsconfig = this.#build.tsconfigOf(file);
    if (tsconfig?.missingBase !== undefined) {
      const predicate = `was ignored, because it extends ${tsconfig.missingBase}, which was not found`;
      this.#assume(
        tsconfig.path,
        predicate,
        'Install or generate that file, or correct `extends`.',
      );
    }
    if (tsconfig?.error !== undefined || !mayHaveDecorators(text)) return;
    const { decorators, typeInputs = {} } = this.#tryTranspile(file, text) ?? {};
    for (const [path, hash] of Object.entries(typeInputs)) {
      if (hash !== null) this.#typeFiles.add(path);
    }
    if (decorators === undefined) return;
    const contrary = tsconfig && findContraryConfig(dirname(tsconfig.path), decorators);
    if (contrary !== undefined) {
      const predicate = `was ignored, so decorators ran as ${decorators} ones`;
      this.#assume(contrary, predicate, decoratorAdvice);
    }
    if (decorators === semantics.decorators) return;
    this.#assume(
      file,
      `has decorators, which ran as ${decorators} ones although no tsconfig says so`,
      decoratorAdvice,
    );
  }

  /** Records that `name` was loaded from a package. */
  addPackageImport(importer: string, name: string): void {
    const target = this.#build.aliasTarget(importer, name);
    if (target === undefined) return;
    const folder = findPackage(dirname(importer), name);
    // In a workspace, an alias often leads to the source of the package itself.
    if (folder === undefined || (target + sep).startsWith(folder + sep)) return;
    this.#assume(
      this.#build.editorTsconfigOf(importer)!.path,
      `makes ${name} an alias, but the installed package of that name was loaded`,
      'If your build follows the alias, rename it.',
    );
  }

  #assume(file: string, predicate: string, next: string): void {
    if (this.assumptions.some((each) => each.file === file && each.predicate === predicate)) return;
    this.assumptions.push({ file, predicate, next });
  }

  /** The loader reports an invalid file, if that is ever imported. */
  #tryTranspile(file: string, text: string): Transpiled | undefined {
    return unlessThrown(ParseError, () => this.#transpiler.transpile(file, text, true));
  }
}
