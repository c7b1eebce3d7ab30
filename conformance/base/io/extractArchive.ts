/**
 * Extracts a zip or tar.gz archive.
 *
 * Invariant: nothing is written outside the folder, because every name is checked and no link is
 * ever created.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, resolve, sep } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { tarEntries, type ArchivedFile } from './tarEntries.ts';
import { zipEntries } from './zipEntries.ts';

const tarBytesMax = 512 * 1024 * 1024;
const chunkBytes = 1024 * 1024;

async function filesOf(archive: Buffer): Promise<Map<string, ArchivedFile>> {
  if (archive.toString('latin1', 0, 2) !== 'PK') {
    const options = { maxOutputLength: tarBytesMax, chunkSize: chunkBytes };
    return tarEntries(await promisify(gunzip)(archive, options));
  }
  // Zip archives serve Windows, which has no file modes.
  const entries = [...zipEntries(archive, (name) => !name.endsWith('/'))];
  return new Map(entries.map(([name, content]) => [name, { content, isExecutable: false }]));
}

/** Returns the size of each file by its name in the archive. The folder must contain no links. */
export async function extractArchive(
  archive: Buffer,
  folder: string,
  signal?: AbortSignal,
): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  for (const [name, { content, isExecutable }] of await filesOf(archive)) {
    const path = resolve(folder, name);
    if (!path.startsWith(resolve(folder) + sep))
      throw new Error(`the archive has a file outside its folder: ${name}`);
    await mkdir(dirname(path), { recursive: true, mode: 0o755 });
    await writeFile(path, content, { mode: isExecutable ? 0o755 : 0o644, signal });
    sizes.set(name, content.length);
  }
  return sizes;
}
