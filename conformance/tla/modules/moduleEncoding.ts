/**
 * A module is the one kind of file that need not be UTF-8 throughout: TLC accepts any bytes in a
 * comment, and many specs have Latin-1 there. Java and Node read each such byte as U+FFFD.
 *
 * Invariant: every string is UTF-8, since "Zoé" and "Zoë" in Latin-1 would be equal for every
 * checker. SANY refuses U+FFFD outside strings and comments, and so does the PlusCal translator
 * in the strings of an algorithm.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { isUtf16, NotUtf8Error } from '../../base/io/utf8.ts';
import { configSections } from './fileSections.ts';
import { createTokenizer } from './tokenizer.ts';

const tokenize = createTokenizer(/\w+/);

/** `text` is the file at `path`, decoded leniently. */
export function moduleEncodingError(text: string, path: string): NotUtf8Error | undefined {
  if (!/[\0\ufffd]/.test(text)) return undefined;
  const bytes = readFileSync(path);
  if (isUtf16(bytes)) return new NotUtf8Error(path, 1);
  if (isUtf8(bytes)) return undefined;
  // SANY ignores the text before the first module and after the last.
  const modules = text.slice(0, text.lastIndexOf('====') + 1);
  for (const code of [modules, ...configSections(text).values()]) {
    for (const token of tokenize(code, Math.max(0, code.search(/----\s*MODULE/)))) {
      if (token.kind === 'string' && token.text.includes('\ufffd'))
        return new NotUtf8Error(path, code.slice(0, token.offset).split('\n').length);
    }
  }
  return undefined;
}
