/** Finds compiled files that run in place of their TypeScript sources, and that may be stale. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

/** The last folder of a path that has the usual name for a compiler's output. */
const outputFolder = /^(.*[\\/])(dist|build|out|lib)(?=[\\/])/;

export function shadowedSourceGaps({ files }: Pick<CodeClosure, 'files'>): Gap[] {
  return files.flatMap((path) => {
    const source = path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2');
    if (source === path) return [];
    const name = basename(source);
    // A closure has both files only if an import may resolve to either.
    if (files.includes(source))
      return gap('shadowed-source', `${basename(path)} ran in place of ${name}`, { name });
    const [, , folder] = outputFolder.exec(source) ?? [];
    if (folder === undefined || !existsSync(source.replace(outputFolder, '$1src'))) return [];
    const text = `${basename(path)} in ${folder}/ ran in place of ${name} in src/`;
    return gap('shadowed-source', text, { name, next: 'Import the source instead of the build.' });
  });
}
