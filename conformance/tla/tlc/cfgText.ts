// Reads a cfg, TLC's configuration file, and replaces the whitespace at which TLC would silently
// stop reading.
//
// Invariant: every part of the toolkit opens cfgs through this module, so that all of them see the
// same text.

import { readFileSync } from 'node:fs';
import { decodeText } from '../../base/io/textEncoding.ts';
import { normalizeCfgWhitespace } from './cfgTokens.ts';

export function readCfgText(path: string): string {
  return normalizeCfgWhitespace(decodeText(readFileSync(path)), path);
}

const isPath = (cfg: string): boolean => cfg.endsWith('.cfg') && !cfg.includes('\n');

/** The name to use in messages for a cfg that was given as a path or as text. */
export const cfgName = (cfg: string): string => (isPath(cfg) ? cfg : 'the cfg');

/**
 * The text of a cfg that was given as a path or as text. A path is a single line that ends in .cfg.
 */
export function cfgText(cfg: string): string {
  return isPath(cfg) ? readCfgText(cfg) : normalizeCfgWhitespace(cfg, cfgName(cfg));
}
