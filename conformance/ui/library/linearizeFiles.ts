/** Checks history files for the library, whose results hold each timeline as a page. */
import { dirname, resolve } from 'node:path';
import { HistoryError } from '../../base/errors/historyError.ts';
import { checkJointRun, checkRunFlags, mergedName } from '../../checks/linearize/jointRun.ts';
import {
  collectResults,
  combineFileResults,
  linearizeHistoriesInFile,
  type CheckedFile,
  type FileResult,
  type LinearizeOptions,
  type LinearizeResult,
} from '../../checks/linearize/linearizeFiles.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import { timelinePage } from '../../report/timeline/timelineHtml.tsx';

/**
 * Reads and checks history files, like `bisim linearize`.
 * @throws {@link HistoryError} if a file is unreadable or malformed, or the only history is empty.
 */
export async function linearizeFiles(
  paths: readonly string[],
  given: LinearizeOptions,
): Promise<LinearizeResult> {
  if (paths.length === 0) throw new HistoryError('no history file was specified');
  checkRunFlags(given);
  const gaps = given.gaps ?? (await readGapPolicy(dirname(resolve(paths[0]!)), process.cwd()));
  const options = { ...given, gaps };
  const checked = await (options.merge === true ? checkMerged : checkEach)(paths, options);
  const { known: _known, timeline: _timeline, ...quiet } = options;
  const { results, runGaps } = await checkJointRun(checked, options, (parts, limitMs) =>
    checkMerged(parts, { ...quiet, limitMs, order: false, gaps: {} }),
  );
  return combineFileResults(results.map(withPage), runGaps, gaps);
}

function checkMerged(
  paths: readonly string[],
  options: LinearizeOptions,
): Promise<readonly CheckedFile[]> {
  const parts = paths.map((path) => ({ path, name: path }));
  return linearizeHistoriesInFile(mergedName(paths), { ...options, parts });
}

async function checkEach(
  paths: readonly string[],
  options: LinearizeOptions,
): Promise<CheckedFile[]> {
  const files: CheckedFile[] = [];
  const fileOptions = { isOneOfMany: paths.length > 1, ...options };
  for (const file of paths)
    await collectResults(files, file, linearizeHistoriesInFile(file, fileOptions));
  return files;
}

function withPage({ view, ownNotes: _, runPart: _runPart, ...result }: CheckedFile): FileResult {
  return view === undefined ? result : { ...result, timeline: timelinePage(view) };
}
