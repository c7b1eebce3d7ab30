/** Loads the bindings of spec directories, and links each replayed model to the code that replays it. */
import { existsSync } from 'node:fs';
import { basename, isAbsolute, relative, resolve } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { codeVersion } from '../../base/userCode/codeVersion.ts';
import type { LoadedConfig } from '../../config.ts';
import { includesModule, specClosure } from '../../tla/modules/specClosure.ts';
import { withoutComments } from '../../tla/modules/specText.ts';
import { isRunning, loadAnyBinding } from '../binding/loadBinding.ts';
import { hasSpec } from '../binding/specFreeBinding.ts';
import { actionNamesOf, closureOf } from './bindingFiles.ts';
import {
  readProject,
  type BindingFile,
  type Model,
  type Project,
  type SpecDirectory,
} from './project.ts';
import { findSiblingBindings } from './siblingBindings.ts';

/** Reads the whole project, and loads all of its bindings. */
export async function loadProject(config: LoadedConfig, cacheFolder?: string): Promise<Project> {
  const project = await readProject(config);
  return bindModels(project, project.directories, cacheFolder);
}

export const hasBinding = ({ binding, isBindingUnloaded }: Model): boolean =>
  binding !== undefined || isBindingUnloaded === true;

/** Returns the project with the models of `directories` linked to their bindings or adapters. */
export async function bindModels(
  project: Project,
  directories: readonly SpecDirectory[],
  cacheFolder?: string,
): Promise<Project> {
  const bound = new Map<Model, Model>();
  for (const directory of directories) {
    const bind = await loadDirectory(project, directory, cacheFolder);
    const { specDirectory } = directory;
    for (const model of project.models.filter((each) => each.specDirectory === specDirectory)) {
      // The copy fixes the model's hashes, against which an edit during the run is detected.
      const { isBindingUnloaded, ...unbound } = model;
      bound.set(model, isBindingUnloaded ? await bind(unbound) : unbound);
    }
  }
  const current = (model: Model): Model => bound.get(model) ?? model;
  const mutants = project.mutants.map((mutant) => ({
    ...mutant,
    model: current(mutant.model),
    control: current(mutant.control),
  }));
  return { ...project, models: project.models.map(current), mutants };
}

/** Links models to their code, even if `verify` does not replay them. Omits those that have none. */
export async function codeOfModels(
  project: Project,
  models: readonly Model[],
  cacheFolder?: string,
): Promise<Model[]> {
  const bound: Model[] = [];
  for (const directory of project.directories) {
    const own = models.filter(({ specDirectory }) => specDirectory === directory.specDirectory);
    if (own.length === 0) continue;
    const bind = await loadDirectory(project, directory, cacheFolder);
    for (const model of own) {
      try {
        bound.push(await bind(model));
      } catch (error) {
        const isUnbound = error instanceof UsageError && error.code === 'no-binding';
        if (!isUnbound || hasBinding(model)) throw error;
      }
    }
  }
  return bound;
}

/** Loads the bindings of a spec directory, and returns a function that links one of its models. */
async function loadDirectory(
  { root, libraries, limits }: Project,
  { bindings: paths, exec }: SpecDirectory,
  cacheFolder?: string,
): Promise<(model: Model) => Promise<Model>> {
  const bindings: BindingFile[] = [];
  const load = async (path: string): Promise<void> => {
    bindings.push(await readBinding(root, path, cacheFolder, limits.timeoutMs));
  };
  for (const path of paths) await load(path);
  return async (model) => {
    for (const path of siblingBindingsFor(model, bindings, libraries)) await load(path);
    return withBinding(model, { libraries, bindings, exec });
  };
}

async function readBinding(
  root: string,
  path: string,
  cache?: string,
  timeoutMs?: number,
): Promise<BindingFile> {
  const binding = await loadAnyBinding(path, cache, timeoutMs);
  if (!hasSpec(binding)) {
    const file = relative(root, path);
    throw new UsageError(
      'no-spec',
      `${file} has no spec, which a binding in \`specDirectories\` needs`,
      `In bisim.config.ts, move it to \`races: [{ binding: '${file}' }]\`.`,
    );
  }
  const { spec } = binding;
  const closure = closureOf(binding, path);
  const absoluteSpec = isAbsolute(spec) ? spec : resolve(root, spec);
  if (!existsSync(absoluteSpec)) {
    throw new UsageError(
      'no-spec',
      `${relative(root, path)} binds ${spec}, which does not exist`,
      'Correct spec.',
    );
  }
  return {
    path,
    spec: absoluteSpec,
    ...(binding.model !== undefined && { cfg: resolve(root, binding.model) }),
    closure,
    version: codeVersion(root, closure),
    names: actionNamesOf(binding),
    isRunning: isRunning(binding),
  };
}

/** If none of `bindings` fits a replayed model, looks for one in their folders. */
function siblingBindingsFor(
  { module }: Model,
  bindings: readonly BindingFile[],
  libraries: readonly string[],
): string[] {
  const closure = specClosure(module, libraries, withoutComments);
  if (bindings.some(({ spec }) => includesModule(closure, spec))) return [];
  const paths = bindings.map(({ path }) => path);
  return closure.files.flatMap((file) => findSiblingBindings(paths, basename(file)));
}

interface DirectoryCode {
  readonly libraries: readonly string[];
  readonly bindings: readonly BindingFile[];
  readonly exec: string | undefined;
}

function withBinding(model: Model, { libraries, bindings, exec }: DirectoryCode): Model {
  const { name, module, closure } = model;
  const candidates = bindings.filter(({ spec }) => includesModule(closure, spec));
  // Ignore comments to resolve an ambiguity, since a comment may mention another spec in the
  // directory.
  const closureWithoutComments =
    candidates.length > 1 ? specClosure(module, libraries, withoutComments) : closure;
  const includedBindings = candidates.filter(({ spec }) =>
    includesModule(closureWithoutComments, spec),
  );
  // If one spec extends another, the binding of the extending spec takes precedence.
  const matchingBindings = includedBindings.filter(
    ({ spec }) =>
      !includedBindings.some(
        (other) =>
          other.spec !== spec &&
          includesModule(specClosure(other.spec, libraries, withoutComments), spec),
      ),
  );
  const [binding] = matchingBindings;
  if (binding === undefined && exec !== undefined) return withExec(model, exec);
  if (binding === undefined || matchingBindings.length > 1) {
    throw new UsageError(
      'no-binding',
      `${name} needs exactly one binding for replay, but ${matchingBindings.length} in its spec directory match`,
      binding !== undefined
        ? 'A spec directory has one binding per spec. Give each further binding a spec directory of its own, or run it with bisim replay.'
        : 'Name the binding of its spec in bisim.config.ts (docs/bisim/reference/config.md), or set replay to false in models.json.',
    );
  }
  return { ...model, binding, bound: binding.names };
}

function withExec(model: Model, exec: string): Model {
  const { tours, mode, search } = model.row;
  if (!tours && !search?.paths && mode !== 'simulate') return { ...model, exec };
  throw new UsageError(
    'exec-mode',
    `${model.name} asks for ${tours ? 'tours' : search?.paths ? 'paths' : `the mode ${mode}`}, which needs a TypeScript binding`,
    'With exec, leave out `tours` and `paths` in models.json. Set mode to check and replay to true or, for a large model, set mode to guided.',
  );
}
