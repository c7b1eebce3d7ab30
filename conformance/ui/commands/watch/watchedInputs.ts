/** Turns what a run says that it reads into the paths to watch. */
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { foldersAbove, packageNameOf } from '../../../base/userCode/installedPackages.ts';
import { isToolkit } from '../../../base/userCode/codeClosure.ts';
import { packageFilesOf } from '../../../project/config/packageFiles.ts';
import { noteUnknownSources, type InputListener } from '../../../project/config/inputListener.ts';
import { projectRoot } from '../../../project/config/specFiles.ts';

export function inputListener(
  watch: (paths: readonly string[]) => void,
  onImports?: (paths: readonly string[]) => void,
): InputListener {
  // A new file in one of their folders may be the one that an import means.
  const files = (paths: readonly string[]): void =>
    watch([...paths, ...paths.map((path) => dirname(path))]);
  return {
    files,
    code({ entry, files: sources, packages, buildFiles = [], missingFiles = [], mayReadFiles }) {
      const own = sources.filter((path) => !isToolkit(path));
      files([...own, ...buildFiles, ...missingFiles]);
      const root = projectRoot(dirname(entry));
      onImports?.(own);
      // A package may start a child process or a thread.
      if (mayReadFiles) noteUnknownSources(root);
      const folders = foldersAbove(own);
      const names = packages.filter((name) => !isBuiltin(name)).map(packageNameOf);
      const installed = folders.flatMap((folder) =>
        [...new Set(names)].map((name) => join(folder, 'node_modules', name)),
      );
      watch([
        ...folders.filter((folder) => folder.startsWith(root)),
        ...[...folders, ...installed.filter((path) => existsSync(path))].map((folder) =>
          join(folder, 'package.json'),
        ),
        ...packageFilesOf(root),
      ]);
    },
  };
}
