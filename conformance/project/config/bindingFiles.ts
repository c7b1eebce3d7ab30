/** Loads a binding from its path, together with its model's files and its closure. */
import { statSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { checkSubjects } from '../binding/fields.ts';
import {
  isPure,
  isRunning,
  loadAnyBinding,
  loadRecordedSpec,
  type AnyBinding,
  type AnyRunningBinding,
} from '../binding/loadBinding.ts';
import type { Binding } from '../binding/binding.ts';
import type { RunningBinding } from '../binding/runningBinding.ts';
import { hasSpec, needsSpec, type SpecFreeBinding } from '../binding/specFreeBinding.ts';
import { waivedFiles } from '../binding/waivers.ts';
import { isRecordedSpec, type RecordedSpec } from '../binding/recordedSpec.ts';
import { codeClosure, type CodeClosure } from '../../base/userCode/codeClosure.ts';
import { filesLoadedFor } from '../../base/userCode/loadModule.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { projectRoot, requireFile, specFiles, type SpecFiles } from './specFiles.ts';
import { moduleNamedByCfg } from './rootModule.ts';
import { firstModelFlag, type FlagModelRequest } from './flagModel/modelFlags.ts';

type CodeBinding = AnyBinding | AnyRunningBinding;

/**
 * A binding, or the path or URL of the file that exports it. The code of a file runs in a process
 * of its own, as it does for the commands. A value runs in the caller's thread.
 */
export type BindingSource<S = unknown> =
  | string
  | URL
  | Binding<S>
  | RunningBinding<S>
  | SpecFreeBinding<S>;

/** A loaded binding and its files. By default, `B` is a binding that runs code. */
export interface BoundModel<B = CodeBinding> {
  readonly binding: B;
  /** Absolute path of the binding's file. For a binding in memory, a placeholder in its project. */
  readonly path: string;
  /** Set if the binding was given as a value, so that no worker can load it. */
  readonly isInMemory?: true;
  readonly files: SpecFiles;
  readonly closure: CodeClosure;
}

/** A loaded binding that has no spec, and so no files of a model. */
export interface BoundCode extends Pick<BoundModel, 'binding' | 'path' | 'isInMemory'> {
  readonly files: undefined;
  /** Absent if the binding was given as a value. */
  readonly closure?: CodeClosure;
}

interface BindingRequest {
  readonly path: string;
  /** A cfg to use instead of the binding's own `model`. */
  readonly cfg?: string | undefined;
  /** The root module of `cfg`. Default: the module after which it is named, or else the spec. */
  readonly module?: string | undefined;
  readonly modelFlags?: FlagModelRequest | undefined;
  /** The folder against which relative paths are resolved. */
  readonly from: string;
  /** The time limit for loading the file, in seconds. */
  readonly timeout?: number | undefined;
}

export async function bindingFiles(request: BindingRequest): Promise<BoundModel> {
  return requireSpec(await loadBindingFile(request));
}

function requireSpec(bound: BoundModel | BoundCode): BoundModel {
  if (bound.files === undefined) throw needsSpec(bound.binding.name, 'this command');
  return bound;
}

async function loadBindingFile(request: BindingRequest): Promise<BoundModel | BoundCode> {
  const { modelFlags, from, timeout } = request;
  const path = requireFile(
    resolve(from, request.path),
    'binding',
    'Give the file that exports the result of defineBinding.',
  );
  // Transpiling dominates the loading time, so its output is cached by the hash of the source.
  const binding = await loadAnyBinding(path, cacheFolder('transpiled'), timeout && timeout * 1000);
  const flag = firstModelFlag(modelFlags);
  if (!hasSpec(binding) && flag !== undefined) throw needsSpec(binding.name, flag);
  if (!hasSpec(binding))
    return { binding, path, files: undefined, closure: closureOf(binding, path) };
  return boundModel(binding, { ...request, path });
}

export function isBoundModel(source: unknown): source is BoundModel | BoundCode {
  return typeof source === 'object' && source !== null && 'binding' in source && 'files' in source;
}

/** Opens what a caller of the library has passed: the path or URL of a binding's file, or its value. */
export async function openBinding(
  source: unknown,
  request: Omit<BindingRequest, 'path'>,
): Promise<BoundModel> {
  return requireSpec(await openAnyBinding(source, request));
}

/** Like `openBinding`, but also accepts a binding without a spec. */
export async function openAnyBinding(
  source: unknown,
  request: Omit<BindingRequest, 'path'>,
): Promise<BoundModel | BoundCode> {
  if (source instanceof URL) return loadBindingFile({ ...request, path: fileURLToPath(source) });
  if (typeof source === 'string') return loadBindingFile({ ...request, path: source });
  if (isRunning(source)) checkSubjects(source);
  else if (!isPure(source))
    throw new UsageError(
      'no-binding',
      'the first argument is neither a binding nor a path',
      'Pass the result of defineBinding or defineRunningBinding, or the file that exports it.',
    );
  const path = resolve(request.from, 'BINDING');
  if (!hasSpec(source)) return { binding: source, path, isInMemory: true, files: undefined };
  const files = await modelFiles(source, request, projectRoot(request.from));
  return {
    binding: source,
    path,
    isInMemory: true,
    files: { ...files, bound: actionNamesOf(source) },
    closure: { entry: path, files: [], packages: [] },
  };
}

/**
 * Like `bindingFiles`, but also accepts a binding that only describes recordings, for `bisim
 * validate`.
 */
export async function recordedBindingFiles(
  request: BindingRequest,
): Promise<BoundModel<CodeBinding | RecordedSpec>> {
  const path = resolve(request.from, request.path);
  const recordedSpec = statSync(path, { throwIfNoEntry: false })?.isFile()
    ? await loadRecordedSpec(path, cacheFolder('transpiled'))
    : undefined;
  return recordedSpec === undefined
    ? bindingFiles(request)
    : boundModel(recordedSpec, { ...request, path });
}

/** Resolves the files of a binding that has already been loaded from `path`. */
export async function boundModel<B extends CodeBinding | RecordedSpec>(
  binding: B,
  request: BindingRequest,
): Promise<BoundModel<B>> {
  const { path } = request;
  const root = projectRoot(dirname(path));
  const resolvedFiles = await modelFiles(binding, request, root);
  // `bound` lists the action names that the binding uses.
  const files = isRecordedSpec(binding)
    ? resolvedFiles
    : { ...resolvedFiles, bound: actionNamesOf(binding) };
  return { binding, path, files, closure: closureOf(binding, path) };
}

/** Resolves the spec, cfg and libraries that a binding names, relative to its project root. */
export function modelFiles(
  binding: Pick<CodeBinding, 'spec' | 'model' | 'libraries'>,
  request: Omit<BindingRequest, 'path'>,
  root: string,
): Promise<SpecFiles> {
  if (!hasSpec(binding)) throw needsSpec(String(Reflect.get(binding, 'name')), 'this check');
  const cfg = resolveCfgPath(binding, request, root);
  const spec = resolve(root, binding.spec);
  const libraries = (binding.libraries ?? []).map((folder) => resolve(root, folder));
  return specFiles({
    spec: request.module ?? (cfg && moduleNamedByCfg(cfg)) ?? spec,
    libraries,
    from: request.from,
    // The library has no flags, but must find the same root module as the commands.
    modelFlags: request.modelFlags ?? (cfg === undefined ? undefined : { needsNames: 'all' }),
    ...(cfg !== undefined && { cfg }),
  });
}

/** The action names that a binding uses. Next is decomposed into these actions. */
export const actionNamesOf = ({
  actions,
  ignored = [],
}: AnyBinding | AnyRunningBinding): string[] => [...Object.keys(actions), ...ignored].sort();

/** Returns the source files that a binding imports, transitively. */
export function closureOf(binding: CodeBinding | RecordedSpec, path: string): CodeClosure {
  const root = projectRoot(dirname(path));
  const closure = codeClosure(path, filesLoadedFor(binding));
  // Like a tsconfig, a waived failure does not run, but decides the result.
  return { ...closure, buildFiles: [...(closure.buildFiles ?? []), ...waivedFiles(binding, root)] };
}

function resolveCfgPath(
  binding: Pick<CodeBinding, 'model'>,
  { cfg, from }: Omit<BindingRequest, 'path'>,
  root: string,
): string | undefined {
  if (cfg !== undefined) return isAbsolute(cfg) ? cfg : resolve(from, cfg);
  return binding.model === undefined ? undefined : resolve(root, binding.model);
}
