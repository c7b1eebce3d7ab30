/** Reads the blocks and mutants that a project's files have now, whether or not a check loaded them. */
import { readFileSync } from 'node:fs';
import { extname, resolve } from 'node:path';
import { unlessThrown } from '../../base/errors/attempt.ts';
import type { CodeBlock, CodeCoverage } from '../../base/codeCoverage/codeCoverage.ts';
import { cachedBlocks } from '../../base/codeCoverage/probes.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isFile } from '../../base/io/isFile.ts';
import { codeEdits } from '../mutate/codeEdits.ts';
import { mutantsOf, type Mutant } from '../mutate/edit.ts';

/** A project, and what a run measured of its code. Files are relative to `root`. */
export interface MeasuredProject {
  readonly root: string;
  readonly code: CodeCoverage | undefined;
}

/** A deleted file has no code. */
const textOf = (path: string): string => (isFile(path) ? readFileSync(path, 'utf8') : '');

export async function currentBlocks(
  { root, code }: MeasuredProject,
  file: string,
): Promise<CodeBlock[]> {
  const ranBlocks = code?.blocks.filter((block) => block.file === file && block.ran) ?? [];
  const ranIds = new Set(ranBlocks.map(({ id }) => id));
  const blocks = await cachedBlocks(textOf(resolve(root, file)), extname(file));
  return blocks.map(({ block }) => ({ ...block, file, ran: ranIds.has(block.id) }));
}

export function currentMutants(root: string, file: string): Mutant[] {
  const path = resolve(root, file);
  const text = textOf(path);
  // The file could be parsed when its mutants were listed, so it has changed.
  return (
    unlessThrown(UsageError, () =>
      mutantsOf('code', codeEdits(path, text), { root, texts: new Map([[path, text]]) }),
    ) ?? []
  );
}
