import type { FileResult } from '../../../../conformance/checks/linearize/linearizeFiles.ts';
import { historyLines, historyNotes } from '../../../../conformance/report/text/historyText.ts';

/** The verdict on one file, with the lines that a report prints about it. */
export function resultText(result: FileResult): string {
  const { file, verdict, operations, advice = [] } = result;
  const heading = `${file}: ${verdict} (${operations} operations)`;
  return [heading, historyLines(result), historyNotes(result), advice].flat().join('\n  ');
}
