// Recognizes a complete JRE in the cache.
//
// Invariant: a JRE is used only if it has a manifest, which is written last, and every file in that
// manifest. One that was installed in part, or thinned out by a cleaner of old files, counts as absent.

import { access, constants, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isTrustedFile } from '../../../base/cache/cache.ts';

/** The names are relative to the JRE's folder. */
interface JreManifest {
  readonly executable: string;
  readonly files: readonly (readonly [name: string, bytes: number])[];
}

const manifestPath = (folder: string): string => join(folder, 'manifest.json');

export function writeJreManifest(folder: string, manifest: JreManifest): Promise<void> {
  return writeFile(manifestPath(folder), JSON.stringify(manifest), { mode: 0o644 });
}

/** Returns the path of `java`, unless the JRE is incomplete or another user may have written it. */
export async function findCachedJre(folder: string): Promise<string | undefined> {
  try {
    if (!isTrustedFile(await stat(folder))) return undefined;
    const manifest = JSON.parse(await readFile(manifestPath(folder), 'utf8')) as JreManifest;
    for (const [name, bytes] of manifest.files) {
      if ((await stat(join(folder, name))).size !== bytes) return undefined;
    }
    const path = join(folder, manifest.executable);
    await access(path, constants.X_OK);
    return path;
  } catch {
    return undefined;
  }
}
