// Hints for a PlusCal algorithm that was never translated. Without the translation, the module
// lacks all the definitions that a cfg names.

import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { isUntranslated } from '../modules/pluscal.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { SpecError } from './specError.ts';

/**
 * The hint for a module that has an algorithm but no translation. Undefined for any other module.
 */
export function translationHint(module: string): string | undefined {
  if (!isUntranslated(readFileSync(module, 'utf8'))) return undefined;
  return `${basename(module)} holds a PlusCal algorithm that was never translated: run bisim check ${shellWord(module)} --write-translation.`;
}

/**
 * Gives an unknown-operator error that hint, if it applies. Other errors are returned unchanged.
 */
export function withTranslationHint(error: unknown, module: string): unknown {
  if (!(error instanceof SpecError) || error.code !== 'unknown-operator') return error;
  const hint = translationHint(module);
  return hint === undefined
    ? error
    : new SpecError(error.code, error.diagnostic.message, hint, error.diagnostic);
}
