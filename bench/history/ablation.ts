/** Measures the benefit of each of the checker's optimizations by turning it off. */
import { allOn } from '../../conformance/checks/linearize/search/switches.ts';
import { runBisim } from './checkers.ts';
import type { Limits } from './checkers.ts';
import type { Measurement } from './summary.ts';

export interface AblationColumn {
  readonly name: string;
  readonly files: readonly string[];
}

/** Yields the lines of a Markdown table of CPU milliseconds, each as soon as it is measured. */
export function* ablationTable(
  columns: readonly AblationColumn[],
  limits: Limits,
): Iterable<string> {
  yield `| turned off | ${columns.map(({ name }) => name).join(' | ')} |`;
  yield `| --- | ${columns.map(() => '---:').join(' | ')} |`;
  const files = columns.flatMap((column) => column.files);
  for (const disabled of ['nothing', ...Object.keys(allOn)]) {
    const switches = disabled === 'nothing' ? {} : { [disabled]: false };
    const all = new Map(
      runBisim(files, 'null', limits, switches).map((measurement) => [
        measurement.file,
        measurement,
      ]),
    );
    const cells = columns.map((column) => {
      return formatCell(column.files.map((file) => all.get(file) as Measurement));
    });
    yield `| ${disabled} | ${cells.join(' | ')} |`;
  }
}

/** The total CPU time over the files, or the number of undecided files if there are any. */
function formatCell(all: readonly Measurement[]): string {
  const undecided = all.filter(({ verdict }) => verdict === 'unknown').length;
  const totalMs = all.reduce((total, { cpuMs }) => total + cpuMs, 0);
  if (undecided === 0) return totalMs < 10 ? totalMs.toFixed(1) : totalMs.toFixed(0);
  return all.length === 1 ? 'undecided' : `${undecided} undecided`;
}
