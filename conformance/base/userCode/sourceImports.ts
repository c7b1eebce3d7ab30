/** The imports of a file. They are cached by content, so a run on unchanged code loads no parser. */
import { extname, join } from 'node:path';
import { cacheFolder } from '../cache/cacheFolder.ts';
import { readCheckedEntry, writeCheckedEntry } from '../cache/checkedEntry.ts';
import { hashParts } from '../cache/contentHash.ts';
import { hashToolkitSources } from '../installation/toolkitHash.ts';
import { findImports, type SourceImports } from './compiler/findImports.ts';

const knownByPath = new Map<string, { readonly text: string; readonly imports: SourceImports }>();

export function sourceImportsOf(path: string, text: string): SourceImports {
  const known = knownByPath.get(path);
  if (known?.text === text) return known.imports;
  const key = hashParts(['imports', hashToolkitSources('base/userCode'), extname(path), text]);
  const entry = join(cacheFolder('transpiled'), key);
  const stored = readCheckedEntry(entry)?.toString();
  const imports = stored ? (JSON.parse(stored) as SourceImports) : findImports(path, text);
  if (!stored) writeCheckedEntry(entry, Buffer.from(JSON.stringify(imports)));
  knownByPath.set(path, { text, imports });
  return imports;
}
