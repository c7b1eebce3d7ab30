/** Checks history files for the library, whose results hold each timeline as a page. */
import { HistoryError } from '../../base/errors/historyError.ts';
import {
  collectResults,
  combineFileResults,
  linearizeHistoriesInFile,
  type CheckedFile,
  type FileResult,
  type LinearizeOptions,
  type LinearizeResult,
} from '../../checks/linearize/linearizeFiles.ts';
import { timelinePage } from '../../report/timeline/timelineHtml.tsx';

/**
 * Reads and checks history files, like `bisim linearize`.
 * @throws {@link HistoryError} if a file is unreadable or malformed, or the only history is empty.
 */
export async function linearizeFiles(
  paths: readonly string[],
  options: LinearizeOptions,
): Promise<LinearizeResult> {
  if (paths.length === 0) throw new HistoryError('no history file was specified');
  const files: CheckedFile[] = [];
  const fileOptions = { isOneOfMany: paths.length > 1, ...options };
  for (const file of paths)
    await collectResults(files, file, linearizeHistoriesInFile(file, fileOptions));
  return combineFileResults(files.map(withPage), options.gaps);
}

function withPage({ view, ownNotes: _, ...result }: CheckedFile): FileResult {
  return view === undefined ? result : { ...result, timeline: timelinePage(view) };
}
