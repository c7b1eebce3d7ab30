/** Moves the locations in a checker's result from a PlusCal translation to the user's text. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { SpecModules } from './stage.ts';
import { specClosure } from '../modules/specClosure.ts';
import type { SourceRange } from '../../base/errors/diagnostic.ts';
import { algorithmMapOf, type AlgorithmMap } from '../modules/algorithmMap.ts';
import { readModule } from '../modules/readModule.ts';
import type { TlcLocation, TlcOutput } from './result.ts';

/** The maps of those modules that have an algorithm, by file name. */
export function algorithmMapsOf(paths: readonly string[]): ReadonlyMap<string, AlgorithmMap> {
  return new Map(
    paths.flatMap((path) => {
      const map = algorithmMapOf(readModule(path));
      return map === undefined ? [] : [[basename(path), map] as const];
    }),
  );
}

/** Moves one location that TLC or SANY gave, so that a message can cite it. */
export function writtenLocation(
  { module, libraryPaths = [] }: Pick<SpecModules, 'module' | 'libraryPaths'>,
  location: TlcLocation,
): TlcLocation {
  // A generated module has no file, and the user's may have been deleted since the run began.
  if (!existsSync(module)) return location;
  const maps = algorithmMapsOf(specClosure(module, libraryPaths).files);
  const { line, column } = maps.get(location.file)?.originOf(location) ?? location;
  return { ...location, line, column };
}

/** How TLC and SANY cite a range. Our own messages cite the user's text from the start. */
const rangePattern = /line (\d+), col (\d+) to line (\d+), col (\d+) of module (\w+)/g;

export function withWrittenLocations<
  Result extends Omit<TlcOutput, 'version' | 'warnings'> & { warnings: readonly unknown[] },
>(search: Result, maps: ReadonlyMap<string, AlgorithmMap>): Result {
  if (maps.size === 0) return search;
  const move = (file: string, range: SourceRange): SourceRange =>
    maps.get(file)?.originOf(range) ?? range;
  const located = <T extends { readonly location?: TlcLocation }>(item: T): T => {
    if (item.location === undefined) return item;
    const { line, column } = move(item.location.file, item.location);
    return { ...item, location: { ...item.location, line, column } };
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
    warnings: search.warnings.map((each) => (typeof each === 'string' ? renumber(each) : each)),
  };
}
