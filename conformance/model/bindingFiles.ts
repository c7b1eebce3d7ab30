/**
 * From the path of a binding to all that runs it: the binding itself, its model's files, and the
 * sources it is made of, by whose hash its results are kept.
 */
import { statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, isAbsolute, resolve } from 'node:path';
import {
  isRunning,
  loadAnyBinding,
  loadRecordedSpec,
  type AnyBinding,
  type AnyRunningBinding,
} from '../binding/loadBinding.ts';
import { isRecordedSpec, type RecordedSpec } from '../binding/recordedSpec.ts';
import { codeClosure, type CodeClosure } from '../sources/codeClosure.ts';
import { hashFiles, isStill } from '../sources/contentHash.ts';
import { UsageError } from '../sources/usageError.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { projectRoot, requireFile, specFiles, type SpecFiles } from './specFiles.ts';

type CodeBinding = AnyBinding | AnyRunningBinding;

/** By default a binding that runs code. */
export interface BoundModel<B = CodeBinding> {
  readonly binding: B;
  /** Absolute path of the binding's file. */
  readonly path: string;
  readonly files: SpecFiles;
  readonly closure: CodeClosure;
  /** Of every file of the closure. */
  readonly hash: string;
}

interface BindingGiven {
  readonly path: string;
  /** A cfg other than the binding's own `model`. */
  readonly cfg?: string;
  readonly from: string;
  /** Limits the loading of the file, in seconds. */
  readonly timeout?: number | undefined;
}

export async function bindingFiles({
  path: given,
  cfg,
  from,
  timeout,
}: BindingGiven): Promise<BoundModel> {
  const path = requireFile(
    resolve(from, given),
    'binding',
    'Give the file that exports what defineBinding returns.',
  );
  // Transpiling is most of what loading costs; what is kept is known by the source's own hash.
  const binding = await loadAnyBinding(path, cacheFolder('transpiled'), timeout && timeout * 1000);
  return boundModel(binding, { path, ...(cfg !== undefined && { cfg }), from });
}

/** For `bisim validate`: a binding for recordings alone will do. */
export async function recordedFiles(
  given: BindingGiven,
): Promise<BoundModel<CodeBinding | RecordedSpec>> {
  const path = resolve(given.from, given.path);
  const recorded = statSync(path, { throwIfNoEntry: false })?.isFile()
    ? await loadRecordedSpec(path, cacheFolder('transpiled'))
    : undefined;
  return recorded === undefined ? bindingFiles(given) : boundModel(recorded, { ...given, path });
}

/** Of a binding that is loaded already; `path` is the file it came from. */
export async function boundModel<B extends CodeBinding | RecordedSpec>(
  binding: B,
  given: BindingGiven,
): Promise<BoundModel<B>> {
  const { path } = given;
  const root = projectRoot(dirname(path));
  const found = await modelFiles(binding, given, root);
  const files = isRecordedSpec(binding) ? found : { ...found, bound: namesOf(binding) };
  const closure = closureOf(binding, path);
  return { binding, path, files, closure, hash: hashFiles(root, closure.files) };
}

/** What a binding names, relative to its project. */
export function modelFiles(
  binding: Pick<CodeBinding, 'spec' | 'model' | 'libraries'>,
  given: Omit<BindingGiven, 'path'>,
  root: string,
): Promise<SpecFiles> {
  const cfg = modelOf(binding, given, root);
  const spec = resolve(root, binding.spec);
  const libraries = (binding.libraries ?? []).map((folder) => resolve(root, folder));
  return specFiles({
    spec: rootModule(spec, cfg),
    libraries,
    from: given.from,
    ...(cfg !== undefined && { cfg }),
  });
}

/** How a binding names the spec's actions: Next is taken apart into these. */
export const namesOf = ({ actions, ignored = [] }: AnyBinding | AnyRunningBinding): string[] =>
  [...Object.keys(actions), ...ignored].sort();

/** A result of code is not kept under the hash of what stood there before it was edited. */
export function isUnchanged(
  root: string,
  { closure, hash }: Pick<BoundModel, 'closure' | 'hash'>,
): boolean {
  return isStill(hash, () => hashFiles(root, closure.files));
}

/** The sources of a binding, and whether they determine its results. */
export function closureOf(binding: CodeBinding | RecordedSpec, path: string): CodeClosure {
  return isRunning(binding) ? running(codeClosure(path)) : codeClosure(path);
}

/** Through a package, code that runs may reach a server that no import names. */
function running(closure: CodeClosure): CodeClosure {
  const other = closure.packages.find((name) => !/^bisim(\/|$)/.test(name) && !isBuiltin(name));
  if (closure.opaque !== undefined || other === undefined) return closure;
  return { ...closure, opaque: `code that runs imports ${other}` };
}

function modelOf(
  binding: Pick<CodeBinding, 'model'>,
  { cfg, from }: Omit<BindingGiven, 'path'>,
  root: string,
): string | undefined {
  if (cfg !== undefined) return isAbsolute(cfg) ? cfg : resolve(from, cfg);
  return binding.model === undefined ? undefined : resolve(root, binding.model);
}

/** A model MCName-bounds.cfg has the root module MCName.tla beside it, else the spec is the root. */
function rootModule(spec: string, cfg: string | undefined): string {
  if (cfg === undefined) return spec;
  const stem = cfg.replace(/\.cfg$/, '');
  for (const candidate of [`${stem}.tla`, `${stem.replace(/-[^/\\-]*$/, '')}.tla`]) {
    try {
      return requireFile(candidate, 'module', '');
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    }
  }
  return spec;
}
