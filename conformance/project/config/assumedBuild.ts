import { realpathSync } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { projectRoot } from './specFiles.ts';

/** The gaps for whatever the loader may have compiled or resolved unlike the project's own build. */
export function assumedBuildGaps({ entry, assumptions = [] }: CodeClosure): Gap[] {
  return assumptions.map(({ file, predicate, next }) => {
    const root = realpathSync(projectRoot(dirname(entry)));
    const name = relative(root, file).replaceAll(sep, '/');
    const location = { file: relative(process.cwd(), file), line: 1 };
    return gap('assumed-build', `${name} ${predicate}`, { name, location, next });
  });
}
