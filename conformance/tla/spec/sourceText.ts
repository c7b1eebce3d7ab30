// Extracts the source text of a span that SANY reports, for use in a generated module. Indentation
// is significant in TLA+, so a multi-line excerpt keeps its columns.

import { readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { expandTabs } from '../../base/errors/diagnostic.ts';
import { newTranslationOf } from '../modules/readModule.ts';
import { generatedModulesOf, type SpecModules } from '../tlc/stage.ts';
import type { Span } from './syntax.ts';
import { shownText } from '../modules/moduleMap.ts';
import { suppliedModules } from '../tlc/communityNeeds.ts';
import { asciiModule } from '../modules/unicode/conversion.ts';

export type TextAt = (span: Span) => string;

/** Reads the modules once, and returns a function that extracts the text of a span. */
export async function readSources(
  options: SpecModules & { names: readonly string[] },
): Promise<TextAt> {
  const folders = [
    dirname(resolve(options.module)),
    ...(options.libraryPaths ?? []).map((path) => resolve(path)),
  ];
  const generated = [...generatedModulesOf(options), ...suppliedModules(options)];
  const linesByModule = new Map<string, readonly string[]>();
  for (const name of options.names) {
    const text =
      generated.find((each) => each.name === name)?.text ?? (await readModuleFrom(folders, name));
    if (text !== undefined) linesByModule.set(name, shownText(text).split(/\r?\n/).map(expandTabs));
  }
  // A rewritten span has `parts`, the strings and spans that replace its source text.
  const textAt: TextAt = (span) =>
    span.parts?.map((part) => (typeof part === 'string' ? part : textAt(part))).join('') ??
    extractSpan(linesByModule.get(span.module) ?? [], span);
  return textAt;
}

export async function readModuleFrom(
  folders: readonly string[],
  name: string,
): Promise<string | undefined> {
  for (const folder of folders) {
    try {
      const path = join(folder, `${name}.tla`);
      return newTranslationOf(path) ?? asciiModule(await readFile(path, 'utf8'));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  return undefined;
}

function extractSpan(lines: readonly string[], span: Span): string {
  const { line, column, endLine, endColumn } = span;
  const spanLines = lines.slice(line - 1, endLine);
  if (spanLines.length <= 1) return (spanLines[0] ?? '').slice(column - 1, endColumn);
  const last = spanLines.length - 1;
  const rows = spanLines.map((text, row) => {
    if (row === 0) return ' '.repeat(column - 1) + text.slice(column - 1);
    return row === last ? text.slice(0, endColumn) : text;
  });
  return `\n${rows.join('\n')}`;
}
