/** Lists the sources on which the result of a `verify` run depends. Of an adapter, only `code` names any. */
import { resolve } from 'node:path';
import { attempt } from '../../base/errors/attempt.ts';
import { findUnder } from '../../base/io/projectFiles.ts';
import { sourceName } from '../../base/io/fileStamp.ts';
import { codeClosure } from '../../base/userCode/codeClosure.ts';
import { filesAndSettingsOf } from '../../project/config/changedFiles.ts';
import type { Project } from '../../project/config/project.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { select, whyNotSelected, type SelectionOptions } from './selection.ts';

export function selectedSources(
  project: Project,
  configPath: string,
  request: SelectionOptions & { readonly record: boolean },
): string[] {
  const { root, libraries, proofs, combinations, harnesses, races, clusters } = project;
  const { options, checks, models } = select(project, request);
  const selected = checks.filter((check) => whyNotSelected(check, options) === undefined);
  const isSelected = ({ name }: { name: string }): boolean =>
    selected.some((check) => check.name === name);
  const specs = [...proofs, ...combinations].filter(isSelected);
  const adapterCode = project.directories.flatMap(({ exec, code }) => (exec ? code : []));
  const entries = [
    configPath,
    ...[...harnesses, ...races].filter(isSelected).map(({ path }) => path),
    ...clusters.filter(isSelected).flatMap(({ file }) => (file ? resolve(root, file) : [])),
  ];
  return [
    // With `record`, the run itself writes the counts of models.json.
    ...(request.record ? [] : (project.settingsFiles ?? [])),
    ...models.flatMap(({ cfg, closure }) => [cfg, ...closure.files]),
    ...models.flatMap(({ binding }) => (binding ? filesAndSettingsOf(binding.closure) : [])),
    ...adapterCode.flatMap((folder) => adapterSources(resolve(root, folder))),
    ...specs.map(({ cfg }) => cfg),
    // Its task reports a file that cannot be read.
    ...specs.flatMap(({ module }) => attempt(() => specClosure(module, libraries).files) ?? []),
    ...entries.flatMap((path) => attempt(() => filesAndSettingsOf(codeClosure(path))) ?? []),
  ];
}

/** An adapter's command may begin with a build, which writes scripts. */
const adapterSources = (folder: string): string[] =>
  findUnder(folder, sourceName).files.filter(
    (path) => !/[\\/](?:build|dist)[\\/]/.test(path.slice(folder.length)),
  );
