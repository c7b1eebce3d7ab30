import { preferBundle } from '../../base/installation/bundle.ts';
import type * as Entry from './execaEntry.ts';

/**
 * Loads execa on demand, because most runs start no program. Even the library, which is not bundled,
 * takes it from the bundle: execa's own files are over a hundred modules, which cost several times
 * as much CPU in each thread.
 */
export async function loadExeca(): Promise<typeof Entry.execa> {
  const compiled = new URL('execaEntry.js', import.meta.url);
  const entry = preferBundle(compiled);
  // There is no compiled module beside the sources, so the fallback is an ordinary import.
  const { execa } = (await (entry === compiled
    ? import('./execaEntry.ts')
    : import(entry.href))) as typeof Entry;
  return execa;
}
