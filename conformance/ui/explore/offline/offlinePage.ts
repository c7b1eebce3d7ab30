// Builds a single HTML file that explores a model without a server.

import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type * as Rolldown from 'rolldown';
import { isRunning, loadAnyBinding } from '../../../project/binding/loadBinding.ts';
import { ownPackage } from '../../../base/installation/packageVersion.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { browserScript } from '../../../report/viewer/browserScript.ts';
import { messageOf } from '../api.ts';
import type { Scenario } from '../model/importedPath.ts';
import type { LoadedModel } from '../model/loadModel.ts';
import { explorerHtml } from '../page/explorerHtml.ts';
import type { OfflineData } from './pageContent.ts';

export interface OfflineOptions {
  readonly loaded: LoadedModel;
  readonly title: string;
  readonly savedAs?: OfflineData['savedAs'];
  /**
   * The absolute path of the binding to run alongside the model. It must be pure, with immutable
   * states.
   */
  readonly binding?: string | undefined;
  readonly scenarios?: readonly Scenario[] | undefined;
}

export async function offlinePage({
  loaded,
  title,
  savedAs,
  binding,
  scenarios = [],
}: OfflineOptions): Promise<string> {
  const { model, sources, signature, watches, compile } = loaded;
  const code = binding === undefined ? [] : [await bundleBinding(binding)];
  const uncompiledWatches = watches.filter(
    (text) => !model.data.expressions.some(({ name }) => name === text),
  );
  const units = uncompiledWatches.length === 0 ? [] : [await compile(uncompiledWatches)];
  const offline: OfflineData = {
    title,
    savedAs,
    sources,
    watches,
    signature,
    // A caller's scenarios may also hold local paths, which a shared page must not reveal.
    scenarios: scenarios.map((each) => ({
      title: each.title,
      description: each.description,
      steps: each.steps,
      lasso: each.lasso,
      note: each.note,
      schedule: each.schedule,
    })),
    model: model.data,
    order: model.order,
    expressions: units.map(({ data }) => data),
    hasCode: binding !== undefined,
  };
  const factories = `globalThis.bisimFactories = [${[model, ...units].map((unit) => unit.code).join(',\n')}];`;
  return explorerHtml({
    title,
    data: { offline },
    scripts: [factories, ...code, browserScript('offline')],
  });
}

const useServerHint = 'Run bisim explore without --out, or give the spec instead of the binding.';
/** The ids of the bundle's virtual modules. By convention, such ids start with a NUL character. */
const entryId = '\0entry';
const libraryId = '\0bisim';
const nodeId = '\0node';

function loadBundler(binding: string): typeof Rolldown {
  let cause: unknown;
  for (const from of [binding, import.meta.url]) {
    try {
      return createRequire(from)('rolldown') as typeof Rolldown;
    } catch (error) {
      cause = error;
    }
  }
  throw new UsageError(
    'no-bundler',
    'an offline page with a binding needs the package rolldown',
    'Run npm install --save-dev rolldown, or give the spec instead of the binding.',
    cause,
  );
}

const toolkitFile = (name: string): string =>
  join(ownPackage()!.folder, 'dist/conformance', `${name}.js`);
const quotedFile = (name: string): string => JSON.stringify(toolkitFile(name));

const entryText = (binding: string): string => `
  import * as exported from ${JSON.stringify(binding)};
  import { CodeRunner } from ${quotedFile('ui/explore/code/codeRunner')};
  import { PureDriver } from ${quotedFile('checks/code/drivers/pure/pureDriver')};
  const binding = Object.values(exported).find((each) => each?.spec && each.actions && each.view);
  const driverFor = (...args) => new PureDriver(...args);
  export const start = (signature) => new CodeRunner(binding, signature, { driverFor });`;

/**
 * Stubs for the pure driver's imports from Node. The explorer never uses the driver's features that
 * call them.
 */
const nodeStubsText = `
  export const inspect = String;
  export function serialize() { throw new Error('serialize needs Node'); }`;

/** The exports of `bisim` that need no Node module. */
const libraryText = (): string => `
  export { defineBinding } from ${quotedFile('project/binding/binding')};
  export { defineView, perNode, setOf } from ${quotedFile('project/binding/view')};
  export { defineNetwork } from ${quotedFile('project/binding/network')};
  export { nodeDecoder } from ${quotedFile('project/binding/nodeDecoder')};
  export { defineRecordedSpec } from ${quotedFile('project/binding/recordedSpec')};
  export { isModelValue, memo, modelValue } from ${quotedFile('tla/value/value')};
  export { z } from 'zod';`;

function browserModules(binding: string, nodeImports: Set<string>): Rolldown.Plugin {
  return {
    name: 'bisim',
    resolveId(id, importer = binding) {
      if (id === entryId) return id;
      if (id === 'bisim') return libraryId;
      if (importer === libraryId) return this.resolve(id, toolkitFile('index'));
      if (!isBuiltin(id)) return null;
      if (importer.startsWith(dirname(toolkitFile('checks/code/drivers/driver')))) return nodeId;
      nodeImports.add(`${relative('.', importer)} imports ${id}`);
      return { id, external: true };
    },
    load(id) {
      if (id === entryId) return entryText(binding);
      if (id === nodeId) return nodeStubsText;
      return id === libraryId ? libraryText() : null;
    },
  };
}

/** Returns a script that defines `bisimCode`. */
export async function bundleBinding(binding: string): Promise<string> {
  const name = relative('.', binding);
  if (isRunning(await loadAnyBinding(binding)))
    throw new UsageError(
      'running-binding',
      `${name} is a running binding, which an offline page cannot run`,
      useServerHint,
    );
  const nodeImports = new Set<string>();
  const unusable = (reason: string, cause?: unknown): UsageError =>
    new UsageError(
      'not-for-browsers',
      `${name} cannot run in a browser: ${reason}`,
      useServerHint,
      cause,
    );
  const { output } = await loadBundler(binding)
    .build({
      input: entryId,
      platform: 'browser',
      write: false,
      plugins: [browserModules(binding, nodeImports)],
      onLog: (_level, log, report) => {
        if (log.code === 'UNRESOLVED_IMPORT') report('error', log);
      },
      output: { format: 'iife', name: 'bundle', minify: true, keepNames: true },
    })
    .catch((error: unknown) => {
      throw unusable(stripVTControlCharacters(messageOf(error)), error);
    });
  if (nodeImports.size > 0) throw unusable([...nodeImports].sort().slice(0, 5).join('; '));
  // The bundle runs inside a function, so that the page can report an error that a module throws as
  // it loads.
  return `globalThis.bisimCode = (signature) => {\n${output[0].code}\nreturn bundle.start(signature);\n};`;
}
