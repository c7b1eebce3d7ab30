/**
 * A Vite plugin that makes Vitest's watch mode rerun the tests affected by a changed spec or cfg.
 * It adds imports of those files to each module that names them in a binding, which does not change
 * the module's behaviour. It does the same for the sources of a binding that a test gives by its path.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, extname, resolve } from 'node:path';
import { isFile } from '../../base/io/isFile.ts';
import { sourcesOf } from '../../base/userCode/scratchImport.ts';
import { projectRoot } from '../../project/config/specFiles.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';

/** The subset of Vite's plugin interface that this plugin implements. */
interface SpecFilesPlugin {
  readonly name: string;
  transform(code: string, id: string): { readonly code: string; readonly map: null } | undefined;
}

const usesBindingPattern =
  /\bdefine(?:Running)?Binding\b|\bconformanceSuite\b|\btoConform\b|\breplayTrace\b/;
const specPathPattern = /(['"`])((?:(?!\1)[^\\\n])+\.(?:tla|cfg))\1/g;
const bindingPathPattern =
  /\b(?:conformanceSuite|replayTrace|expect)\(\s*(?:new URL\(\s*)?(['"`])((?:(?!\1)[^\\\n])+\.[cm]?[jt]sx?)\1/g;

/** Reruns tests in watch mode when their specs change. Add it to `plugins` in vitest.config.ts. */
export function bisimPlugin(): SpecFilesPlugin {
  return {
    name: 'bisim:spec-files',
    transform(code, id) {
      const [path = '', query] = id.split('?');
      if (query === 'raw') return undefined;
      if (path.includes('/node_modules/') || !usesBindingPattern.test(code)) return undefined;
      const files = [
        ...new Set([...referencedSpecFiles(code, path), ...filesOfNamedBindings(code, path)]),
      ];
      if (files.length === 0) return undefined;
      // The imports are appended, so that no line moves and the source map stays valid.
      const imports = files.map((file) => `import ${JSON.stringify(`${file}?raw`)};`);
      return { code: `${code}\n${imports.join('\n')}\n`, map: null };
    },
  };
}

/** The test does not import these files, so Vitest would not watch them. */
function filesOfNamedBindings(code: string, path: string): string[] {
  const entries = [...code.matchAll(bindingPathPattern)]
    .map(([, , name]) => resolve(dirname(path), name!))
    .filter(isFile);
  return sourcesOf(...entries).flatMap((source) => [
    source,
    ...referencedSpecFiles(readFileSync(source, 'utf8'), source),
  ]);
}

/**
 * Lists the specs and cfgs that the code names in string literals, and the modules that they depend
 * on.
 */
function referencedSpecFiles(code: string, path: string): string[] {
  const folder = dirname(path);
  const root = projectRoot(folder);
  const files = new Set<string>();
  for (const [, , name = ''] of code.matchAll(specPathPattern)) {
    for (const file of [resolve(root, name), resolve(folder, name)]) {
      if (!existsSync(file)) continue;
      files.add(file);
      for (const module of modulesOf(file)) files.add(module);
    }
  }
  return [...files].sort();
}

/**
 * Lists a spec and the modules that it imports. For a cfg, the spec is the module of the same name,
 * if it exists.
 */
function modulesOf(file: string): readonly string[] {
  const module = extname(file) === '.cfg' ? file.replace(/\.cfg$/, '.tla') : file;
  return existsSync(module) ? specClosure(module, []).files : [];
}
