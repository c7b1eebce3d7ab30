/** Finds stale builds for a replay that measures no coverage, which would otherwise reveal them. */
import { basename, relative } from 'node:path';
import { probeScript } from '../../base/codeCoverage/probes.ts';
import { readText } from '../../base/io/utf8.ts';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import { shadowedSource } from '../../base/userCode/sourceMap.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

export async function shadowedSourcesOf({ entry, files }: CodeClosure): Promise<Gap[]> {
  const gaps: Gap[] = [];
  for (const path of files) {
    const source = shadowedSource(path);
    if (source === undefined || path === entry) continue;
    const text = readText(path, path);
    try {
      await probeScript(path, text, text);
    } catch (error) {
      const problem = `${relative('.', path)} may be stale: ${(error as Error).message}`;
      gaps.push(gap('shadowed-source', problem, { name: basename(source) }));
    }
  }
  return gaps;
}
