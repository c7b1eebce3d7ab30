/**
 * What a compiled module imports through. Whatever depends on the module's path is decided here, when
 * it runs, so that all copies of a file share their compiled code.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { types } from 'node:util';
import type { Jiti, ModuleCache } from 'jiti';
import { withSlashes } from '../io/portablePath.ts';
import { isProjectFile } from './codeClosure.ts';
import { membersOfDefaultImport } from './compiler/defaultImport.ts';
import {
  isForeign,
  isJavaScript,
  isModuleApi,
  type JavaScriptImports,
} from './javaScriptImports.ts';
import { packageNameOf } from './installedPackages.ts';
import { isTypeScript, type ProjectBuild } from './projectBuild.ts';
import { withNodeConditions, withTsxSource } from './resolveImport.ts';
import type { Importer, RunningModules } from './runningModules.ts';
import type { Reexports } from './compiler/reexports.ts';
import { ModuleNamespace, type FindLoaded, type ModuleExports } from './moduleNamespace.ts';

export interface RunningModule {
  readonly filename: string;
  readonly require: Jiti;
  readonly exports: ModuleExports;
}

/** A wrapper, because awaiting exports that have a method `then` would call it. */
interface Loaded {
  readonly exports: unknown;
}

interface Link {
  readonly load: (specifier: string) => Promise<Loaded>;
  readonly loadSync: (specifier: string) => Loaded;
  readonly import: (specifier: unknown) => Promise<unknown>;
  readonly require: (specifier: string) => unknown;
  readonly meta: object;
  /** Called after the module's last statement. */
  readonly finish: () => void;
}

/** What the modules of one load share. */
export interface LoadContext {
  readonly build: ProjectBuild;
  readonly javaScript: JavaScriptImports;
  /** The modules that have begun to run, by their paths, which jiti writes with slashes. */
  readonly modules: ModuleCache;
  readonly running: RunningModules;
  /** The exports of JavaScript that was imported with a query, as in `./counter.js?fresh=1`, by URL. */
  readonly copies: Map<string, unknown>;
}

export function linkModule(
  running: RunningModule,
  reexports: Reexports | undefined,
  context: LoadContext,
): Link {
  const { build, modules } = context;
  const loader = withNodeConditions(running.require, running.filename);
  const module = { filename: running.filename, exports: running.exports, require: loader };
  const filename = resolve(module.filename);
  const target = (specifier: string): string =>
    withTsxSource(filename, build.withoutAlias(filename, specifier));
  const require = (specifier: string): unknown => requireModule(module, target(specifier), context);
  let isFinished = false;
  const requiredImports = build.requiredImportsOf(filename);
  const load = async (specifier: string, isStatic: boolean): Promise<Loaded> => {
    const isRequired = isStatic ? requiredImports !== 'none' : requiredImports === 'all';
    const importer = { path: isFinished ? undefined : filename, isStatic };
    const name = target(specifier);
    const imported: unknown = await importModule(module, importer, name, context);
    if (!isRequired || !wrapsCommonJs(imported, name, loader))
      return { exports: withDefaultExport(imported, name) };
    const exports = imported.default;
    if (!exports?.__esModule || !('default' in exports)) return { exports: asOwnDefault(exports) };
    // A binding may treat the default import as all exports, and read `lib.default` or `lib.name`.
    const expectsAllExports =
      build.isOutsideBuild(filename) &&
      membersOfDefaultImport(filename, specifier).some(
        (member) => member in exports && !(member in Object(exports.default)),
      );
    return { exports: expectsAllExports ? imported : exports };
  };
  const resolvePath = (specifier: string, options?: { paths?: string[] }): string =>
    loader.resolve(target(specifier), options);
  const findLoaded: FindLoaded = (specifier) => {
    const url = loader.esmResolve(target(specifier), { try: true });
    if (!url?.startsWith('file:')) return undefined;
    return modules[withSlashes(fileURLToPath(url))]?.exports as ModuleExports | undefined;
  };
  const namespace = reexports && new ModuleNamespace(module.exports, reexports, findLoaded);
  return {
    load: async (specifier) => {
      namespace?.beforeImport(specifier);
      const { exports } = await load(specifier, true);
      namespace?.afterImport(specifier, exports as ModuleExports);
      return { exports };
    },
    loadSync: (specifier) => {
      namespace?.beforeImport(specifier);
      const exports = withDefaultExport(require(specifier), specifier);
      namespace?.afterImport(specifier, exports as ModuleExports);
      return { exports };
    },
    finish: () => {
      isFinished = true;
      namespace?.finish();
    },
    import: async (specifier) => (await load(String(specifier), false)).exports,
    require: Object.assign(require, loader, {
      resolve: Object.assign(resolvePath, loader.resolve),
      ...(isJavaScript(filename) && { cache: createRequire(filename).cache }),
    }),
    meta: {
      url: pathToFileURL(filename).href,
      filename,
      dirname: dirname(filename),
      env: process.env,
      resolve: (specifier: string, parent?: string) => loader.esmResolve(target(specifier), parent),
    },
  };
}

async function importModule(
  module: RunningModule,
  importer: Importer,
  name: string,
  context: LoadContext,
): Promise<unknown> {
  const { require: loader } = module;
  const { javaScript, running, copies } = context;
  if (isModuleApi(name)) return requireModule(module, name, context);
  const query = /\?.*/.exec(name)?.[0] ?? '';
  const path = findOwnFile(module, name.replace(query, ''), loader.esmResolve);
  if (path === undefined) return loader.import(name);
  if (isJson(path)) return createRequire(path)(path);
  const isCompiled = javaScript.leadsToTypeScript(path);
  if (isCompiled && javaScript.isCommonJs(path))
    return namespaceOf(evaluateOnce(module, path, false, context));
  // Node evaluates an ES module again for each query, which jiti drops.
  if (query !== '' && isJavaScript(path) && isJavaScript(module.filename)) {
    const url = pathToFileURL(path).href + query;
    if (!copies.has(url))
      copies.set(url, isCompiled ? evaluateCopy(module, path, context) : import(url));
    return copies.get(url);
  }
  return running.import(importer, path, () =>
    isCompiled ? evaluateOnce(module, path, true, context) : loader.import(name),
  );
}

function requireModule(module: RunningModule, name: string, context: LoadContext): unknown {
  const { require: loader } = module;
  const { javaScript } = context;
  if (isModuleApi(name)) return withLinkedRequire(loader(name) as object, module, context);
  if (isTypeScript(name) || isBuiltin(name) || packageNameOf(name) === 'bisim') return loader(name);
  const path = findOwnFile(module, name, loader.resolve);
  if (path !== undefined && isJson(path)) return createRequire(path)(path);
  if (path !== undefined && javaScript.leadsToTypeScript(path))
    return evaluateOnce(module, path, false, context);
  const isLeftToNode =
    path === undefined || (isJavaScript(path) && !(withSlashes(path) in context.modules));
  return isLeftToNode && javaScript.leadsToTypeScript(resolve(module.filename))
    ? requireAsNode(module, name)
    : loader(name);
}

/** Node loads it, because jiti fails on a file that holds only a number or a string. */
const isJson = (path: string): boolean => path.endsWith('.json');

/** jiti would compile an ES module that is required, although Node may have evaluated it already. */
function requireAsNode({ filename, require: loader }: RunningModule, name: string): unknown {
  try {
    return createRequire(filename)(name);
  } catch {
    // As jiti does, which accepts more names and syntax than Node.
    return loader(name);
  }
}

/** Left to itself, jiti would offer every JavaScript module to Node first. */
function evaluateOnce(
  { require: loader }: RunningModule,
  path: string,
  isAsync: boolean,
  { modules }: LoadContext,
): unknown {
  const filename = withSlashes(path);
  if (filename in modules) return modules[filename]!.exports;
  const options = { filename, async: isAsync, cache: modules, forceTranspile: true };
  return loader.evalModule(readFileSync(path, 'utf8'), options);
}

/** No import finds the copy in `modules`. It is kept there under another spelling, as a file of the load. */
function evaluateCopy(module: RunningModule, path: string, context: LoadContext): unknown {
  const filename = withSlashes(path);
  const original = context.modules[filename];
  Reflect.deleteProperty(context.modules, filename);
  const exports = evaluateOnce(module, path, true, context);
  context.modules[filename.replace('/', '/./')] = context.modules[filename]!;
  if (original === undefined) Reflect.deleteProperty(context.modules, filename);
  else context.modules[filename] = original;
  return exports;
}

const commonJsNamespaces = new WeakSet<object>();

/** As in Node, the default export of CommonJS is all of `module.exports`, whatever members that has. */
function namespaceOf(exports: unknown): unknown {
  const members = Object(exports) as object;
  if (!('default' in members || '__esModule' in members)) return exports;
  const namespace = { ...members, default: exports };
  commonJsNamespaces.add(namespace);
  return namespace;
}

function findOwnFile(
  { filename }: RunningModule,
  name: string,
  resolveName: (name: string) => string,
): string | undefined {
  return isForeign(filename, name) ? undefined : findFile(() => resolveName(name));
}

/** The import itself reports a name that leads nowhere. */
function findFile(resolveName: () => string): string | undefined {
  try {
    const found = resolveName();
    if (isBuiltin(found)) return undefined;
    return realpathSync(found.startsWith('file:') ? fileURLToPath(found) : found);
  } catch {
    return undefined;
  }
}

/** Returns `node:module` with a `createRequire` that does not hand TypeScript to Node either. */
function withLinkedRequire(api: object, module: RunningModule, context: LoadContext): object {
  const createLinkedRequire = (from: string | URL): NodeJS.Require => {
    const nodeRequire = createRequire(from);
    const require = (name: string): unknown => {
      const path = findFile(() => nodeRequire.resolve(name));
      if (path === undefined) return nodeRequire(name);
      const isOurs = isTypeScript(path)
        ? isProjectFile(path)
        : context.javaScript.leadsToTypeScript(path);
      return isOurs ? requireModule(module, path, context) : nodeRequire(name);
    };
    return Object.assign(require, nodeRequire);
  };
  return new Proxy(api, {
    get: (members, key): unknown =>
      key === 'createRequire' ? createLinkedRequire : Reflect.get(members, key),
  });
}

interface CommonJsNamespace {
  readonly default: { readonly __esModule?: boolean } | undefined;
}

/** Node's wrapper holds only the names that a scan of the text has found, with their first values. */
function wrapsCommonJs(
  imported: unknown,
  name: string,
  loader: Jiti,
): imported is CommonJsNamespace {
  if (commonJsNamespaces.has(imported as object)) return true;
  if (!types.isModuleNamespaceObject(imported) || name.startsWith('data:')) return false;
  const exports = (imported as CommonJsNamespace).default;
  if (exports === undefined) return false;
  // The wrapper of a built-in module is complete, but cannot be called.
  if (isBuiltin(name)) return typeof exports === 'function';
  const path = fileURLToPath(loader.esmResolve(name));
  return createRequire(path).cache[path]?.exports === exports;
}

function withDefaultExport(exports: unknown, name: string): unknown {
  const members = Object(exports) as object;
  const isEsModule = types.isModuleNamespaceObject(exports) || '__esModule' in members;
  // In JSON, `default` is a key like any other.
  const isDataKey = isJson(name) && Object.keys(members).includes('default');
  return isEsModule || ('default' in members && !isDataKey) ? exports : asOwnDefault(exports);
}

/** A proxy stays callable, which `import * as name` needs in a build without `esModuleInterop`. */
function asOwnDefault(exports: unknown): object {
  // A proxy may not hide a constant property.
  if (Object.getOwnPropertyDescriptor(Object(exports), 'default')?.configurable === false)
    return { ...(exports as object), default: exports };
  return new Proxy(Object(exports) as object, {
    get: (members, key): unknown => (key === 'default' ? exports : Reflect.get(members, key)),
  });
}
