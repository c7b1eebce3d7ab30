/**
 * An oracle has no report in which to show a gap. So it refuses a model whose gaps would make
 * `bisim validate` inconclusive in any project, such as an override that misses its definition.
 */
import { dirname } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import { gapClassOf } from '../../base/verdict/gapKinds.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import type { SpecFiles } from '../../project/config/specFiles.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { cfgTextOf } from '../../tla/tlc/cfgText.ts';
import { findInputGaps } from '../modelCheck/inputGaps.ts';
import { bypassGaps } from '../modelCheck/lint/staticLints.ts';

/** `from` is a folder of the project, whose config may accept a gap. */
export async function rejectBlockingGaps(files: SpecFiles, from: string): Promise<void> {
  const written = parseCfg(cfgTextOf(files.cfg), files.cfg);
  const cfg = { ...written, invariants: [], properties: [] };
  const found = [...(await findInputGaps(files, cfg)), ...bypassGaps(await loadSyntax(files), cfg)];
  const gaps = found
    .filter(({ id }) => gapClassOf(id) === 'blocking')
    .map((each) => ({ ...each, subject: files.name }));
  if (gaps.length === 0) return;
  const policy = await readGapPolicy(from, dirname(files.module));
  const open = conclude({ claims: [], gaps }, policy).gaps.find(
    ({ id, isFatal }) => isFatal && gapClassOf(id) === 'blocking',
  );
  if (open !== undefined) throw new UsageError(open.id, `[${open.id}] ${open.text}`, open.next);
}
