// The cache subfolder for one kind of file, such as `jar`, under BISIM_CACHE or the platform's
// cache folder. The folder may not exist yet.

import { join, resolve } from 'node:path';
import { cacheFolder as cacheRoot } from './cache.ts';

export function cacheFolder(kind: string, environment: NodeJS.ProcessEnv = process.env): string {
  return join(resolve(cacheRoot(environment)), kind);
}
