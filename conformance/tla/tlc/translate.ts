// Translates a PlusCal algorithm with pcal.trans in a temporary copy of the spec (the stage). An
// error includes the translator's message and location.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withChecksum } from '../modules/pluscal.ts';
import type { JarOptions } from './jar.ts';
import { runJavaTool } from './javaTool.ts';
import type { Stage } from './stage.ts';
import { translatorClass } from './launcher.ts';
import { type Translation } from '../modules/algorithmMap.ts';
import type { Algorithm } from '../modules/algorithmTree.ts';
import { findTranslatorFault } from '../modules/translatorFaults.ts';
import { translationError } from './translatorErrors.ts';
import { withWrittenPositions } from '../modules/unicode/conversion.ts';

/** Translates the staged module `name` in place. Errors name the file `shownAs`. */
export async function translate(
  stage: Stage,
  name: string,
  options: { readonly jar?: JarOptions; readonly signal?: AbortSignal; readonly shownAs?: string },
): Promise<Translation> {
  const path = join(stage.specs, `${name}.tla`);
  const text = withChecksum(await readFile(path, 'utf8'));
  // Remove the file first, because the copy of a read-only file is also read-only.
  await rm(path);
  await writeFile(path, text);
  const { exitCode, stdout } = await runJavaTool(
    stage,
    [translatorClass, '-nocfg', '-unixEOL', `${name}.tla`],
    options,
  );
  const [report = '', tree = ''] = stdout.split(/^@algorithm\r?\n/m);
  const [messages = '', mapping = ''] = report.split(/^(?=line 0:)/m);
  if (exitCode !== 0 || !messages.includes('Translation completed'))
    throw translationError(options.shownAs ?? `${name}.tla`, text, messages);
  // The padding keeps the columns that the mapping refers to.
  const translated = (await readFile(path, 'utf8')).replace(
    /"Failure of assertion at [^"]*"/g,
    (message) => withWrittenPositions(message, text).padStart(message.length),
  );
  // The parser's own messages precede the tree.
  const algorithm = JSON.parse(tree.slice(tree.indexOf('{"tree"'))) as Algorithm;
  const fault = findTranslatorFault({ ...algorithm, source: text, translated });
  return { text: translated, mapping, fault };
}
