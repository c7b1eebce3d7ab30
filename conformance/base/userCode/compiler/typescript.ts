/**
 * Loads the toolkit's own TypeScript, on first use. The user's project may have none, or version 7,
 * which has no stable JavaScript API. The package holds a minified copy, and a clone has the original.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, sep } from 'node:path';
import type * as TS from 'typescript';
import { callCached } from '../../cache/codeCache.ts';
import { ownPackage } from '../../installation/packageVersion.ts';

export type { TS };

let version: string | undefined;
let compiler: typeof TS | undefined;

export function compilerVersion(): string {
  if (version === undefined) {
    const text = readFileSync(join(ownPackage()!.folder, 'package.json'), 'utf8');
    const manifest = JSON.parse(text) as { devDependencies: { typescript: string } };
    version = manifest.devDependencies.typescript;
  }
  return version;
}

export function compilerPath(): string {
  const copy = join(ownPackage()!.folder, `dist/compiler/typescript-${compilerVersion()}.cjs`);
  return existsSync(copy) ? copy : createRequire(import.meta.url).resolve('typescript');
}

export function typescript(): typeof TS {
  compiler ??= evaluateCompiler(compilerPath());
  return compiler;
}

/** V8's code cache halves the time from here to the first compiled file. */
function evaluateCompiler(filename: string): typeof TS {
  const source = readFileSync(filename, 'utf8');
  const name = `typescript ${compilerVersion()} ${source.length}`;
  const wrapped = `(function (module, require, __filename, __dirname) { ${source}\n})`;
  const module = { exports: {} as typeof TS };
  const warmUp = (): void => {
    module.exports.transpileModule('import { a } from "a"; export class B { c: number = a() }', {
      compilerOptions: { module: module.exports.ModuleKind.CommonJS, sourceMap: true },
    });
  };
  const script = { name, version: name, source: wrapped, filename: 'typescript:compiler', warmUp };
  callCached(script, [module, createRequire(filename), filename, dirname(filename)]);
  return module.exports;
}

/** The extension of `path` selects the language. */
export function parseSource(path: string, text: string): TS.SourceFile {
  const ts = typescript();
  const options = {
    languageVersion: ts.ScriptTarget.Latest,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
  };
  return ts.createSourceFile(path.replaceAll(sep, '/'), text, options, true);
}

/** The outermost nodes under `root` that pass the test, except those within a skipped node. */
export function findNodes(
  root: TS.Node,
  test: (node: TS.Node) => boolean,
  isSkipped?: (node: TS.Node) => boolean,
): TS.Node[] {
  const found: TS.Node[] = [];
  const visit = (node: TS.Node): void => {
    if (test(node)) found.push(node);
    else if (!isSkipped?.(node)) node.forEachChild(visit);
  };
  visit(root);
  return found;
}

/** The texts of the identifiers under `root`. */
export function namesIn(root: TS.Node, isSkipped?: (node: TS.Node) => boolean): string[] {
  const identifiers = findNodes(root, typescript().isIdentifier, isSkipped) as TS.Identifier[];
  return identifiers.map(({ text }) => text);
}
