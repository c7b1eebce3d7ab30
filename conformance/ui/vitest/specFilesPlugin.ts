/**
 * A Vite plugin that makes Vitest's watch mode rerun the tests affected by a changed file of a model.
 * It adds imports of those files to each module that names the model, which does not change the
 * module's behaviour. It does the same for the sources of a binding that a test gives by its path.
 */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isFile } from '../../base/io/isFile.ts';
import { codeClosure, isToolkit } from '../../base/userCode/codeClosure.ts';
import { modelSources } from '../../project/config/modelSources.ts';
import { isolateConfigs } from '../../project/config/projectSettings.ts';
import { findSpec, projectRoot, type SpecFilesRequest } from '../../project/config/specFiles.ts';

/** The subset of Vite's plugin interface that this plugin implements. */
interface SpecFilesPlugin {
  readonly name: string;
  transform(
    code: string,
    id: string,
  ): Promise<{ readonly code: string; readonly map: null } | undefined>;
}

const usesBindingPattern =
  /\bdefine(?:Running)?Binding\b|\bconformanceSuite\b|\btoConform\b|\breplayTrace\b/;
const stringPattern = /(['"`])((?:(?!\1)[^\\\n])+)\1/g;
const modelPathPattern = /(['"`])((?:(?!\1)[^\\\n])+\.(?:tla|cfg|launch))\1/g;
/** These values may lack their extension. */
const modelKeyPattern = /\b(?:spec|model)\s*:\s*(['"`])((?:(?!\1)[^\\\n])+)\1/g;
const librariesPattern = /\blibraries\s*:\s*\[[^\]]*\]/g;
const bindingPathPattern =
  /\b(?:conformanceSuite|replayTrace|expect)\(\s*(?:new URL\(\s*)?(['"`])((?:(?!\1)[^\\\n])+\.[cm]?[jt]sx?)\1/g;

const stringsIn = (code: string, pattern: RegExp): string[] =>
  [...code.matchAll(pattern)].map(([, , text]) => text!);

/** Reruns tests in watch mode when their specs change. Add it to `plugins` in vitest.config.ts. */
export function bisimPlugin(): SpecFilesPlugin {
  isolateConfigs();
  return {
    name: 'bisim:spec-files',
    async transform(code, id) {
      const [path = '', query] = id.split('?');
      if (query === 'raw') return undefined;
      if (path.includes('/node_modules/') || !usesBindingPattern.test(code)) return undefined;
      const sources = sourcesOfNamedBindings(code, path);
      const modelFiles = await Promise.all([
        filesOfNamedModels(code, path),
        ...sources.map((source) => filesOfNamedModels(readFileSync(source, 'utf8'), source)),
      ]);
      const files = [...new Set([...sources, ...modelFiles.flat()])].filter(isFile).sort();
      if (files.length === 0) return undefined;
      // The imports are appended, so that no line moves and the source map stays valid.
      const imports = files.map((file) => `import ${JSON.stringify(`${file}?raw`)};`);
      return { code: `${code}\n${imports.join('\n')}\n`, map: null };
    },
  };
}

/** The test does not import these files, so Vitest would not watch them. */
function sourcesOfNamedBindings(code: string, path: string): string[] {
  return stringsIn(code, bindingPathPattern)
    .map((name) => resolve(dirname(path), name))
    .filter(isFile)
    .flatMap((entry) => codeClosure(entry).files)
    .filter((file) => !isToolkit(file));
}

/** The files of the models that the code names in string literals. */
async function filesOfNamedModels(code: string, path: string): Promise<string[]> {
  const from = projectRoot(dirname(path));
  const libraries = stringsIn(code.match(librariesPattern)?.join('\n') ?? '', stringPattern);
  const named = [...stringsIn(code, modelPathPattern), ...stringsIn(code, modelKeyPattern)]
    .flatMap((name) => [resolve(from, name), resolve(dirname(path), name)])
    .flatMap((file) => [file, `${file}.tla`, `${file}.cfg`])
    .filter(isFile);
  const files = [...new Set(named)].map((spec) => filesOfModel({ spec, from, libraries }));
  return (await Promise.all(files)).flat();
}

/** A spec may have several cfgs, of which the code names one. The test reports any other mistake. */
function filesOfModel(request: SpecFilesRequest): Promise<string[]> {
  return findSpec(request)
    .catch(() => findSpec({ ...request, modelFlags: { withoutCfg: true } }))
    .then(modelSources, () => [request.spec]);
}
