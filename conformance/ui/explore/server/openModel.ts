// Loads a model for the explorer, together with the code to compare it with, if any. The code is
// attached by a binding (a TypeScript module) or by an adapter (`--exec`). The explorer loads the
// model again whenever its files change.

import { resolve } from 'node:path';
import { isFile } from '../../../base/io/isFile.ts';
import {
  type SpecFiles,
  requireFile,
  specFiles,
  findSpec,
} from '../../../project/config/specFiles.ts';
import { commandWords } from '../../../checks/adapter/commandWords.ts';
import { codeClosure } from '../../../base/userCode/codeClosure.ts';
import { modelSources } from '../../../project/config/modelSources.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { overriddenCfgText } from '../results/cfgOverrides.ts';
import { BindingProcess } from '../code/bindingProcess.ts';
import type { BindingInfo } from '../code/hostProtocol.ts';
import type { CodeUnderTest, ModelSignature } from '../model/codeUnderTest.ts';
import { type LoadedModel, loadExplorerModel } from '../model/loadModel.ts';
import type { TraceModel } from '../../../project/config/traceModel.ts';
import { originOf, traceModelOf } from '../../../results/failureOrigin.ts';
import type { Target } from '../results/target.ts';
import { writtenModel } from '../../../project/config/flagModel/store.ts';
import { writtenModules } from '../../../tla/modules/extendedCopy.ts';

export interface ModelOptions {
  readonly cwd: string;
  readonly signal: AbortSignal;
  /** TLA+ expressions to evaluate in every state. */
  readonly watches: readonly string[];
  readonly jar?: string | undefined;
  /** Whether to add the TLA+ Community Modules to the library path. */
  readonly community?: boolean | undefined;
  /** Overrides the target's seed. */
  readonly seed?: number | undefined;
  /** Receives what an adapter prints. */
  readonly onOutput?: ((text: string) => void) | undefined;
  /** Receives the source files before they are read, even if the load then fails. */
  readonly onFiles?: (files: readonly string[]) => void;
}

export interface OpenModel {
  readonly title: string;
  readonly target: Target;
  readonly files: SpecFiles;
  readonly loaded: LoadedModel;
  readonly savedAs: TraceModel;
  readonly code: CodeUnderTest | undefined;
  readonly binding: BindingInfo | undefined;
  /** Stops the processes that run the code. */
  readonly close: () => Promise<void>;
}

/** The files of a model, and its code. `bind` attaches the code once the spec is loaded. */
interface Sources {
  readonly files: SpecFiles;
  readonly binding?: BindingInfo;
  readonly bind?: (signature: ModelSignature) => CodeUnderTest | Promise<CodeUnderTest>;
  readonly close: () => Promise<void>;
}

export async function openModel(
  requestedTarget: Target,
  options: ModelOptions,
): Promise<OpenModel> {
  const { jar, signal, watches, seed } = options;
  const target = { ...requestedTarget, ...(seed !== undefined && { seed }) };
  const open = target.path.endsWith('.tla') ? openSpec : openBinding;
  const { files, binding, bind, close } = await open(target, options);
  try {
    const cfgText = overriddenCfgText(files.cfg, target);
    const loaded = await loadExplorerModel({
      ...files,
      cfgText,
      signal,
      ...(jar && { jar: { jar } }),
      ...(watches.length > 0 && { watches }),
    });
    const code = await bind?.(loaded.signature);
    const savedAs = traceModelOf({ ...target, ...originOf(files) }, options.cwd);
    return { title: files.name, target, files, loaded, savedAs, code, binding, close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function findFiles(
  { path, cfg, modelFlags, libraries }: Pick<Target, 'path' | 'cfg' | 'modelFlags' | 'libraries'>,
  { cwd, community, onFiles }: ModelOptions,
): Promise<SpecFiles> {
  const request = {
    modelFlags,
    spec: path,
    from: cwd,
    libraries,
    community,
    ...(cfg && { cfg }),
  };
  const found = await findSpec(request);
  onFiles?.(modelSources(found));
  const files = await specFiles(request);
  return { ...files, libraryPaths: [...new Set(files.libraryPaths)] };
}

async function openSpec(target: Target, options: ModelOptions): Promise<Sources> {
  const files = await findFiles(target, options);
  const { exec: command } = target;
  if (command === undefined) return { files, close: () => Promise.resolve() };
  // The only known sources of an adapter are the files that its command names.
  options.onFiles?.(
    commandWords(command)
      .map((word) => resolve(options.cwd, word))
      .filter(isFile),
  );
  const { openAdapter } = await import('../../../checks/adapter/withAdapter.ts');
  const { execCode } = await import('../code/execCode.ts');
  const { adapter, bound, close } = await openAdapter({ ...options, command, files });
  let code: ReturnType<typeof execCode> | undefined;
  return {
    files: bound.files,
    bind: (signature) => (code = execCode(adapter, signature)),
    close: async () => {
      await code?.close().catch(() => undefined);
      await close();
    },
  };
}

async function openBinding(target: Target, options: ModelOptions): Promise<Sources> {
  const { path, cfg, modelFlags, seed = 1 } = target;
  const { cwd, signal } = options;
  if (target.exec !== undefined)
    throw new UsageError(
      'exec-spec',
      '--exec replaces a binding',
      'Give the root .tla file instead.',
    );
  requireFile(path, 'binding', 'Give the file that exports what defineBinding returns.');
  const { files: sources, buildFiles = [] } = codeClosure(path);
  options.onFiles?.([...sources, ...buildFiles]);
  signal.throwIfAborted();
  const code = new BindingProcess({ path, from: cwd, seed, modelFlags, ...(cfg && { cfg }) });
  const interrupt = (): void => void code.close();
  signal.addEventListener('abort', interrupt);
  try {
    const binding = await code.load();
    const bindingFiles = binding.files;
    const { module, libraryPaths } = writtenModules(bindingFiles);
    const libraries = [...libraryPaths, ...target.libraries];
    const written = writtenModel(bindingFiles.cfg);
    const resolvedFiles = await findFiles(
      {
        path: module,
        cfg: written.cfg,
        modelFlags: { ...modelFlags, ...written.flags },
        libraries,
      },
      options,
    );
    return {
      files: { ...bindingFiles, ...resolvedFiles },
      binding,
      bind: (signature) => code.bind(signature).then(() => code),
      close: () => code.close(),
    };
  } catch (error) {
    await code.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', interrupt);
  }
}
