/** The user's modules by name, read when a diagnostic needs them. */
import { readdirSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import type { Advice } from '../../modules/moduleDiagnostic.ts';
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { readModuleIfPresent } from '../../modules/readModule.ts';
import type { SpecModules } from '../../tlc/stage.ts';
import { SpecError } from '../specError.ts';
import type { Span } from '../syntax.ts';
import { ModuleText } from './moduleText.ts';
import { embeddedModules } from '../../modules/embeddedModules.ts';
import { writtenModule } from '../../modules/extendedCopy.ts';

export class SpecTexts {
  readonly root: string;
  readonly #folders: readonly string[];
  readonly #modules = new Map<string, ModuleText | undefined>();
  readonly #spec: SpecModules;
  readonly #nameOf: (path: string) => string;

  /** `nameOf` converts the path of a module to the one that diagnostics show. */
  constructor(
    spec: SpecModules,
    nameOf: (path: string) => string = (path) => relative(process.cwd(), path),
  ) {
    this.#spec = spec;
    this.#nameOf = nameOf;
    this.root = basename(spec.module, '.tla');
    this.#folders = [dirname(spec.module), ...(spec.libraryPaths ?? [])].map((each) =>
      resolve(each),
    );
  }

  /** Undefined for a standard module. The name may end in `.tla`. */
  module(nameOrFile: string): ModuleText | undefined {
    const name = basename(nameOrFile, '.tla');
    if (!this.#modules.has(name)) this.#modules.set(name, this.#read(name));
    return this.#modules.get(name);
  }

  #read(name: string): ModuleText | undefined {
    const generated = this.#spec.modules?.find((each) => each.name === name)?.text;
    for (const folder of this.#folders) {
      const path = join(folder, `${name}.tla`);
      const text = readModuleIfPresent(path);
      if (text !== undefined)
        return new ModuleText(this.#nameOf(writtenModule(path)), generated ?? text);
    }
    const embedded = embeddedModules(this.#spec).find((each) => each.name === name);
    if (embedded)
      return new ModuleText(this.#nameOf(resolve(writtenModule(this.#spec.module))), embedded.text);
    return generated === undefined ? undefined : new ModuleText(`${name}.tla`, generated);
  }

  /** The names of the modules beside the spec. */
  siblings(): string[] {
    const files = readdirSync(dirname(writtenModule(this.#spec.module))).filter((name) =>
      name.endsWith('.tla'),
    );
    return files.map((name) => basename(name, '.tla'));
  }

  /** The module and those of the user's modules that it imports, directly or not. */
  withImports(module: ModuleText): ModuleText[] {
    const found = new Set([module]);
    for (const each of found) {
      for (const { text } of each.listed('EXTENDS', 'INSTANCE')) {
        const imported = this.module(text);
        if (imported !== undefined) found.add(imported);
      }
    }
    return [...found];
  }

  /** Points at the definition of a name, if the user's modules have exactly one. */
  definitionOf(name: string): Diagnostic | undefined {
    const root = this.module(this.root);
    const places = (root ? this.withImports(root) : []).flatMap((module) =>
      module.tokens
        .filter((token) => token.text === name && module.headAt(token))
        .map((token) => module.error(token, `${name} is defined here`)),
    );
    return places.length === 1 ? { ...places[0]!, severity: 'note' } : undefined;
  }

  /** Adds the source line to a `SpecError` that has only a location. */
  withSourceLine(error: unknown): unknown {
    if (!(error instanceof SpecError) || error.diagnostic.source !== undefined) return error;
    const { code, diagnostic, location, next, cause } = error;
    const place = location && this.module(location.file)?.error(location, diagnostic.message);
    return place ? new SpecError(code, diagnostic.message, next, place, cause) : error;
  }

  quote(span: Span): string {
    return this.module(span.module)?.quote(span) ?? '';
  }

  error(span: Span, message: string, fix?: Advice): Diagnostic {
    const module = this.module(span.module) ?? new ModuleText(`${span.module}.tla`, '');
    const { source, ...diagnostic } = module.error(span, message, fix);
    return source ? { ...diagnostic, source } : diagnostic;
  }
}
