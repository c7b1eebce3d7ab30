/** Finds compiled files that the loader prefers to the TypeScript beside them, and that may be stale. */
import { basename } from 'node:path';
import type { CodeClosure } from '../sources/codeClosure.ts';
import { gap, type Gap } from '../verdict/findings.ts';

/** A closure has both files only if an import may resolve to either. */
export function shadowedSourceGaps({ files }: Pick<CodeClosure, 'files'>): Gap[] {
  return files.flatMap((path) => {
    const source = path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2');
    if (source === path || !files.includes(source)) return [];
    const name = basename(source);
    return gap('shadowed-source', `${basename(path)} ran in place of ${name}`, { name });
  });
}
