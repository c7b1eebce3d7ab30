/** Copies what groups archived from one store to another, each object as it was. */
import { createHash } from 'node:crypto';
import { groupsPrefix } from '../../storage/archive/archiveManifest.ts';
import { headName, marksPrefix } from '../../storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import type { CopiedFile } from './parts.ts';
import { backupsPrefix } from './tableBackups.ts';

/** What stands in an archive of any group or table; whose it is does not belong to it. */
export const archivedNames = async (store: ObjectStore): Promise<string[]> => [
  ...(await store.list(headName)),
  ...(await store.list(marksPrefix)),
  ...(await store.list(groupsPrefix)),
  ...(await store.list(backupsPrefix)),
];

/** Gives what was copied; undefined where an object is missing. */
export async function copyObject(
  name: string,
  from: ObjectStore,
  to: ObjectStore,
): Promise<CopiedFile | undefined> {
  const bytes = await from.get(name);
  if (bytes === undefined) return undefined;
  await to.put(name, bytes);
  return { name, bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') };
}
