/** Turns what a run says that it reads into the paths to watch. */
import { dirname, join } from 'node:path';
import { isToolkit } from '../../../base/userCode/codeClosure.ts';
import { packageFilesOf } from '../../../project/config/packageFiles.ts';
import type { InputListener } from '../../../project/config/inputListener.ts';
import { projectRoot } from '../../../project/config/specFiles.ts';

export function inputListener(
  watch: (paths: readonly string[]) => void,
  onSettings?: (paths: readonly string[]) => void,
): InputListener {
  // A new file in one of their folders may be the one that an import means.
  const files = (paths: readonly string[]): void =>
    watch([...paths, ...paths.map((path) => dirname(path))]);
  return {
    files,
    settings(paths) {
      const own = paths.filter((path) => !isToolkit(path));
      files(own);
      onSettings?.(own);
    },
    code({ entry, files: sources, buildFiles = [], missingFiles = [] }) {
      const own = sources.filter((path) => !isToolkit(path));
      files([...own, ...buildFiles, ...missingFiles]);
      const roots = [...new Set(own.map((path) => dirname(path)))].map(projectRoot);
      const manifests = roots.map((root) => join(root, 'package.json'));
      watch([...manifests, ...packageFilesOf(projectRoot(dirname(entry)))]);
    },
  };
}
