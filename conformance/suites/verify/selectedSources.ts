/** Lists the sources on which the result of a `verify` run depends. Those of an adapter are unknown. */
import { resolve } from 'node:path';
import { codeClosure } from '../../base/userCode/codeClosure.ts';
import { filesAndSettingsOf } from '../../project/config/changedFiles.ts';
import type { Project } from '../../project/config/project.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { select, whyNotSelected, type SelectionOptions } from './selection.ts';

export function selectedSources(
  project: Project,
  request: SelectionOptions & { readonly record: boolean },
): string[] {
  const { root, libraries, proofs, combinations, harnesses, races, clusters } = project;
  const { options, checks, models } = select(project, request);
  const selected = checks.filter((check) => whyNotSelected(check, options) === undefined);
  const isSelected = ({ name }: { name: string }): boolean =>
    selected.some((check) => check.name === name);
  const specs = [...proofs, ...combinations].filter(isSelected);
  const entries = [
    ...[...harnesses, ...races].filter(isSelected).map(({ path }) => path),
    ...clusters.filter(isSelected).flatMap(({ file }) => (file ? resolve(root, file) : [])),
  ];
  return [
    // With `record`, the run itself writes the counts of models.json.
    ...(request.record ? [] : (project.settingsFiles ?? [])),
    ...models.flatMap(({ cfg, closure }) => [cfg, ...closure.files]),
    ...models.flatMap(({ binding }) => (binding ? filesAndSettingsOf(binding.closure) : [])),
    ...specs.flatMap(({ cfg, module }) => [
      cfg,
      ...filesOf(() => specClosure(module, libraries).files),
    ]),
    ...entries.flatMap((path) => filesOf(() => filesAndSettingsOf(codeClosure(path)))),
  ];
}

function filesOf(list: () => readonly string[]): readonly string[] {
  try {
    return list();
  } catch {
    // Its task reports a file that cannot be read.
    return [];
  }
}
