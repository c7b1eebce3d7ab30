/** Finds the line of the user's code that made a store call, below any ORM or query builder. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const frame = /^\s+at (?:async )?(?:.*\()?(.+):(\d+):\d+\)?$/gm;
/** Bisim's own frames, wherever it is installed. */
const toolkitFile = /[\\/](conformance[\\/](base|checks)|dist[\\/]bundle)[\\/]/;
const libraryFile = /[\\/]node_modules[\\/]/;

export interface CallSite {
  readonly stack?: string;
  /** Where the promise or callback was created in which this stack ran. */
  readonly origin?: CallSite | undefined;
}

/** If the code under test is itself a library, its line is the best that there is. */
export function sourceOf(stack = '', origin?: CallSite): { source?: string } {
  let library: { source: string } | undefined;
  for (let site: CallSite | undefined = { stack, origin }; site; site = site.origin) {
    for (const [, at, line] of site.stack!.matchAll(frame)) {
      const file = at!.startsWith('file:') ? fileURLToPath(at!) : at!;
      if (file.startsWith('node:') || toolkitFile.test(file)) continue;
      const found = { source: `${relative(process.cwd(), file)}:${line!}` };
      if (!libraryFile.test(file)) return found;
      library ??= found;
    }
  }
  return library ?? {};
}
