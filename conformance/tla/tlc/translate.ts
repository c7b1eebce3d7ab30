// Translates a PlusCal algorithm with pcal.trans in a temporary copy of the spec (the stage). An
// error includes the translator's message and location.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { excerptAt } from '../../base/errors/diagnostic.ts';
import { withChecksum } from '../modules/pluscal.ts';
import { diagnosedError, type UsageError } from '../../base/errors/usageError.ts';
import type { JarOptions } from './jar.ts';
import { runJavaTool } from './javaTool.ts';
import type { Stage } from './stage.ts';

/** Translates the staged module `name` in place, and returns its new text. Errors name the file `shownAs`. */
export async function translate(
  stage: Stage,
  name: string,
  options: { readonly jar?: JarOptions; readonly signal?: AbortSignal; readonly shownAs?: string },
): Promise<string> {
  const path = join(stage.specs, `${name}.tla`);
  const text = withChecksum(await readFile(path, 'utf8'));
  // Remove the file first, because the copy of a read-only file is also read-only.
  await rm(path);
  await writeFile(path, text);
  const { exitCode, stdout } = await runJavaTool(
    stage,
    ['pcal.trans', '-nocfg', '-unixEOL', `${name}.tla`],
    options,
  );
  if (exitCode !== 0 || !stdout.includes('Translation completed'))
    throw translationError(options.shownAs ?? `${name}.tla`, text, stdout);
  return readFile(path, 'utf8');
}

/**
 * The translator's message follows "Unrecoverable error". The location is in the message or on the
 * next line.
 */
function translationError(file: string, text: string, output: string): UsageError {
  const lines = output.split(/\r?\n/).map((line) => line.trim());
  const errorIndex = lines.findIndex((line) => line.startsWith('Unrecoverable error'));
  const messageLines = lines
    .slice(errorIndex + 1)
    .filter((line) => line !== '' && !/^pcal\.trans /.test(line));
  const message = messageLines
    .join(' ')
    .replace(/^-- /, '')
    .replace(/\s*\.$/, '');
  const [, line, column] = /line (\d+), column (\d+)/.exec(message) ?? [];
  const place = line && excerptAt(file, text, { line: Number(line), column: Number(column) });
  return diagnosedError('pluscal', {
    severity: 'error',
    message: `the PlusCal algorithm cannot be translated: ${message}`,
    ...(place || { file }),
    fix: adviceByPattern.find(([pattern]) => pattern.test(message))?.[1] ?? generalAdvice,
  });
}

const generalAdvice =
  'Correct the algorithm at that location. If the line looks right, check that the statement before it ends with a semicolon.';

const adviceByPattern: readonly (readonly [RegExp, string])[] = [
  [
    /Missing labels?|must have a label|needs a label/i,
    'Put a label, such as Step:, before this statement. One is needed at the start of a process, on a while, after a call, goto or a branch that contains a label, and before a second assignment to the same variable, unless || joins the two.',
  ],
  [/Expected ":="/, 'An assignment is written x := e; and a condition to wait for, await e;'],
  [
    /Missing [`"]?;|Expected ";"/,
    'End the previous statement or declaration, usually in the line above, with a semicolon.',
  ],
  [
    /Expected "(then|do)"/,
    'Write if condition then …, while condition do …, or with x \\in S do ….',
  ],
  [/Label \w+ redefined/, 'Give each label of a process its own name.'],
  [/undeclared variable/i, 'Declare it after `variables`, or correct its name.'],
  [
    /Expected "(end|if|while|either|with|process|algorithm)"/,
    'Close each block with its own end: end if; end while; end either; end with; end process; end algorithm.',
  ],
];
