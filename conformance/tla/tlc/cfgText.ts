// Reads a cfg, TLC's configuration file, and replaces the whitespace at which TLC would silently
// stop reading.
//
// Invariant: every part of the toolkit opens cfgs through this module, so that all of them see the
// same text.

import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { readText } from '../../base/io/utf8.ts';
import { configSections } from '../modules/fileSections.ts';
import { moduleEncodingError } from '../modules/moduleEncoding.ts';
import { normalizeCfgWhitespace } from './cfgTokens.ts';

const extension = /\.(?:[cC][fF][gG]|tla|launch)$/;

/** The TLA+ Toolbox saves a model in such a file. `specFiles` generates a cfg from it. */
export const isLaunchPath = (path: string): boolean => path.endsWith('.launch');

/** The name of a model: that of the file with its cfg, without the extension. */
export const cfgStem = (path: string): string => basename(path).replace(extension, '');

/** Whether the name of a cfg's file starts with that of the module, optionally after `MC`. */
export const isNamedAfter = (fileName: string, module: string): boolean =>
  new RegExp(`^(MC)?${module}(\\b|[-_])`).test(fileName);

/** Whether a .tla file has a CONFIG section, even a misnamed one. */
export const hasConfigSection = (path: string): boolean =>
  configSections(readFileSync(path, 'utf8')).size > 0;

/** TLC would take a missing section for an empty cfg, and check nothing. */
function configSection(path: string): string {
  const text = readFileSync(path, 'utf8');
  const error = moduleEncodingError(text, path);
  if (error !== undefined) throw error;
  const sections = configSections(text);
  const name = cfgStem(path);
  const section = sections.get(name);
  if (section !== undefined) return section;
  const others = sections.size > 0 ? ` named ${name}, only ${[...sections.keys()].join(', ')}` : '';
  throw new UsageError(
    'no-cfg',
    `${path} has no CONFIG section${others}`,
    `Put the cfg below the module, between the lines ---- CONFIG ${name} ---- and ====, or name a .cfg file.`,
  );
}

/** Reads a .cfg file, or the CONFIG section of a .tla file, which keeps its line numbers. */
export function readCfgText(path: string): string {
  if (isLaunchPath(path))
    throw new UsageError(
      'no-cfg',
      `${path} is a model of the Toolbox, but a cfg is needed here`,
      'Convert it: run bisim check with this file and --save-config FILE.cfg.',
    );
  return normalizeCfgWhitespace(path.endsWith('.tla') ? configSection(path) : readText(path), path);
}

/** A path is a single line that ends in .cfg, .tla or .launch, unless that ends a comment. */
export const isCfgPath = (cfg: string): boolean => extension.test(cfg) && !/\n|\\\*/.test(cfg);

/** The name to use in messages for a cfg that was given as a path or as text. */
export const cfgName = (cfg: string): string => (isCfgPath(cfg) ? cfg : 'the cfg');

/** The text of a cfg that was given as a path or as text. */
export function cfgTextOf(cfg: string): string {
  return isCfgPath(cfg) ? readCfgText(cfg) : normalizeCfgWhitespace(cfg, cfgName(cfg));
}
