/**
 * Loads a project with only the bindings that the selected checks need, because transpiling them is
 * most of the cost of starting. Which spec a binding binds is known only once it is loaded, so the
 * bindings of a spec directory are loaded together.
 *
 * Invariant: leaving a binding unloaded changes no finding about the selected checks.
 */
import type { LoadedConfig } from '../../config.ts';
import { bindModels } from '../../project/config/bindModels.ts';
import { readProject, type Project } from '../../project/config/project.ts';
import { mayDependOnOtherBindings } from './projectFindings.ts';
import { select, whyNotSelected, type SelectionOptions } from './selection.ts';

export async function loadSelected(
  config: LoadedConfig,
  request: SelectionOptions,
  cacheFolder: string,
): Promise<Project> {
  const unbound = await readProject(config);
  const { options, checks, models } = select(unbound, request);
  const selected = checks.filter((check) => whyNotSelected(check, options) === undefined);
  const names = new Set([...selected, ...models].map(({ specDirectory }) => specDirectory));
  const checked = unbound.directories.filter(({ specDirectory }) => names.has(specDirectory));
  const paths = checked.flatMap(({ bindings }) => bindings);
  const needed = unbound.directories.filter(
    ({ specDirectory, bindings, exec }) =>
      names.has(specDirectory) ||
      // All models of a binding are judged together.
      bindings.some((path) => paths.includes(path)) ||
      // Coverage depends on whether an omitted model has a binding, which an adapter leaves open.
      exec !== undefined ||
      bindings.length === 0,
  );
  const project = await bindModels(unbound, needed, cacheFolder);
  if (!checked.some((directory) => mayDependOnOtherBindings(directory, project))) return project;
  const others = unbound.directories.filter((directory) => !needed.includes(directory));
  return bindModels(project, others, cacheFolder);
}
