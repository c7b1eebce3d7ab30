/**
 * Keeps a cfg that was renamed or deleted from turning a failing check into one that checks no property.
 *
 * Without flags that describe a model, a missing cfg is an error if a cfg of another name beside
 * the spec fits it, or if a strict project checks code or a recording.
 */
import { readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { UsageError } from '../../../base/errors/usageError.ts';
import { isFile } from '../../../base/io/isFile.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { readCfg } from '../../../tla/spec/cfg.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { isNamedAfter } from '../../../tla/tlc/cfgText.ts';
import { readGapPolicy } from '../readGapPolicy.ts';
import { firstModelFlag, type FlagModelRequest } from './modelFlags.ts';

function namesPropertiesOf(syntax: SpecSyntax, path: string): boolean {
  try {
    const { invariants, properties } = readCfg(path);
    const names = [...invariants, ...properties];
    return names.length > 0 && names.every((name) => syntax.named(name) !== undefined);
  } catch {
    // Other tools have .cfg files too.
    return false;
  }
}

/** A cfg in the folder that fits the spec, and is not named after any module. */
function findStrayCfg(folder: string, syntax: SpecSyntax): string | undefined {
  const names = readdirSync(folder).sort();
  const modules = names.flatMap((name) => /^(\w+)\.tla$/.exec(name)?.[1] ?? []);
  return names
    .filter((name) => /\.cfg$/i.test(name) && !modules.some((each) => isNamedAfter(name, each)))
    .map((name) => join(folder, name))
    .find((path) => isFile(path) && namesPropertiesOf(syntax, path));
}

/** Call this for a spec without a cfg. Any flag of the model shows that the user does without one. */
export async function rejectLostCfg(
  module: string,
  request: FlagModelRequest,
  syntax: SpecSyntax,
): Promise<void> {
  const { checksProperties, checksCode, withoutCfg } = request;
  if (!checksProperties || withoutCfg || firstModelFlag(request) !== undefined) return;
  const expected = `${basename(module, '.tla')}.cfg`;
  const alternative = 'To do without a cfg, pass --invariant NAME or --property NAME.';
  const stray = findStrayCfg(dirname(module), syntax);
  if (stray !== undefined)
    throw new UsageError(
      'no-file',
      `there is no ${expected}, so the properties in ${basename(stray)} would not be checked`,
      `Pass --config ${shellWord(relative('', stray))}, or rename that file. ${alternative}`,
    );
  // A check of the model alone has the gap `no-property` for this.
  if (checksCode && (await readGapPolicy(dirname(module))).strict)
    throw new UsageError(
      'no-file',
      `there is no ${expected}, and a strict project assumes no model`,
      `Write that file, or name another with --config. ${alternative}`,
    );
}
