/** Moves the locations in a checker's result from the checked text to the user's text. */
import { existsSync } from 'node:fs';
import type { SpecModules } from './stage.ts';
import { specClosure } from '../modules/specClosure.ts';
import type { SourceRange } from '../../base/errors/diagnostic.ts';
import { moduleMapOf, type ModuleMap } from '../modules/moduleMap.ts';
import type { TlcLocation, TlcOutput } from './result.ts';
import { checkedTexts } from '../modules/embeddedModules.ts';

/** The maps of those modules that have one, by the name of the file that the checkers read. */
export function moduleMapsOf(paths: readonly string[]): ReadonlyMap<string, ModuleMap> {
  const maps = new Map<string, ModuleMap>();
  for (const [name, text] of checkedTexts(paths)) {
    const map = moduleMapOf(text);
    if (map !== undefined) maps.set(`${name}.tla`, map);
  }
  return maps;
}

function movedLocation(location: TlcLocation, maps: ReadonlyMap<string, ModuleMap>): TlcLocation {
  const origin = maps.get(location.file)?.originOf(location);
  if (origin === undefined) return location;
  const { module, line, column } = origin;
  return { ...location, line, column, ...(module !== undefined && { file: `${module}.tla` }) };
}

/** Moves one location that TLC or SANY gave, so that a message can cite it. */
export function writtenLocation(
  { module, libraryPaths = [] }: Pick<SpecModules, 'module' | 'libraryPaths'>,
  location: TlcLocation,
): TlcLocation {
  // A generated module has no file, and the user's may have been deleted since the run began.
  if (!existsSync(module)) return location;
  const maps = moduleMapsOf(specClosure(module, libraryPaths).files);
  return movedLocation(location, maps);
}

/** How TLC and SANY cite a range. Our own messages cite the user's text from the start. */
const rangePattern = /line (\d+), col (\d+) to line (\d+), col (\d+) of module (\w+)/g;

/** No checksum survives the conversion from Unicode. `refreshTranslations` compares the texts instead. */
function isCausedByConversion(warning: unknown, maps: ReadonlyMap<string, ModuleMap>): boolean {
  if (typeof warning !== 'string') return false;
  const module = /in module (\w+) ha(?:s|ve) changed since/.exec(warning)?.[1];
  return maps.get(`${module}.tla`)?.isConverted === true;
}

export function withWrittenLocations<
  Result extends Omit<TlcOutput, 'version' | 'warnings'> & { warnings: readonly unknown[] },
>(search: Result, maps: ReadonlyMap<string, ModuleMap>): Result {
  if (maps.size === 0) return search;
  const move = (file: string, range: SourceRange): SourceRange =>
    maps.get(file)?.originOf(range) ?? range;
  const located = <T extends { readonly location?: TlcLocation }>(item: T): T => {
    if (item.location === undefined) return item;
    return { ...item, location: movedLocation(item.location, maps) };
  };
  const renumber = (text: string): string =>
    text.replace(rangePattern, (_, ...[a, b, c, d, module]: string[]) => {
      const range = { line: +a!, column: +b!, endLine: +c!, endColumn: +d! };
      const { line, column, endLine, endColumn } = move(`${module}.tla`, range);
      return `line ${line}, col ${column} to line ${endLine}, col ${endColumn} of module ${module}`;
    });
  const { property, trace, diagnostic } = search;
  const { line, column } = diagnostic ?? {};
  // A stored translation keeps the position that the statement had when it was written.
  const message = search.message?.replace(/assertion at line \d+, column \d+/, (text) =>
    search.kind === 'assert' && line ? `assertion at line ${line}, column ${column}` : text,
  );
  return {
    ...located(search),
    ...(message !== undefined && { message: renumber(message) }),
    ...(property !== undefined && { property: renumber(property) }),
    ...(trace && { trace: trace.map(located) }),
    ...(diagnostic?.notes && {
      diagnostic: { ...diagnostic, notes: diagnostic.notes.map(renumber) },
    }),
    further: search.further.map((each) => ({ ...each, trace: each.trace.map(located) })),
    coverage: search.coverage.map(located),
    expressions: search.expressions.map(located),
    warnings: search.warnings
      .filter((each) => !isCausedByConversion(each, maps))
      .map((each) => (typeof each === 'string' ? renumber(each) : each)),
  };
}
