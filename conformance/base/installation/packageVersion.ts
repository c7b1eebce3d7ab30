/** The folder and version of the running toolkit, from its own package.json. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export function ownPackage(): { folder: string; version: string } | undefined {
  for (const relativePath of ['../../../../', '../../../']) {
    try {
      const folder = new URL(relativePath, import.meta.url);
      const manifest: unknown = JSON.parse(readFileSync(new URL('package.json', folder), 'utf8'));
      const { name, version } = manifest as { name?: string; version?: string };
      if (name === 'bisim' && version !== undefined)
        return { folder: fileURLToPath(folder), version };
    } catch {
      continue;
    }
  }
  return undefined;
}

export function packageVersion(): string {
  return ownPackage()?.version ?? 'unknown';
}
