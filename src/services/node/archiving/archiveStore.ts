/** Opens the object store that a region's config names as its archive. */
import { directoryStore } from '../../../storage/archive/directoryStore.ts';
import type { ObjectStore } from '../../../storage/archive/objectStore.ts';
import type { ArchiveConfig } from '../../region/regionConfig.ts';

export async function archiveStore(config: ArchiveConfig): Promise<ObjectStore> {
  if (config.kind === 'directory') return directoryStore(config.path);
  const { s3Store } = await import('../../../storage/archive/s3Store.ts');
  return s3Store(config);
}

/** The archive's location, for messages to operators. */
export function archiveLocation(config: ArchiveConfig | undefined): string {
  if (config?.kind !== 's3') return config?.path ?? 'the store of this node';
  return `s3://${config.bucket}/${config.prefix}`;
}
