/** Finds the line of the user's code that made a store call, below any ORM or query builder. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const frame = /^\s+at (?:async )?(?:.*\()?(.+):(\d+):\d+\)?$/gm;
/** Bisim's own frames, wherever it is installed. */
const toolkitFile = /[\\/](conformance[\\/](base|checks)|dist[\\/]bundle)[\\/]/;
const libraryFile = /[\\/]node_modules[\\/]/;

/** If the code under test is itself a library, its line is the best that there is. */
export function sourceOf(stack = ''): { source?: string } {
  const frames = [...stack.matchAll(frame)]
    .map(([, at, line]) => ({ file: at!.startsWith('file:') ? fileURLToPath(at!) : at!, line }))
    .filter(({ file }) => !file.startsWith('node:') && !toolkitFile.test(file));
  const found = frames.find(({ file }) => !libraryFile.test(file)) ?? frames[0];
  return found ? { source: `${relative(process.cwd(), found.file)}:${found.line!}` } : {};
}
