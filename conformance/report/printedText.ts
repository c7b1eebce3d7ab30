/** What a spec printed (Print, PrintT, print of PlusCal), as the text of every verb has it. */
import { grouped } from './columns.ts';

const linesMax = 40;

/** The last lines: they stand nearest to what ended the run. Empty for a spec that prints nothing. */
export function printedText(prints: readonly string[] = []): string {
  if (prints.length === 0) return '';
  const left = prints.length - linesMax;
  const more = left > 0 ? [`… ${grouped(left)} earlier lines omitted (see --json)`] : [];
  const lines = [...more, ...prints.slice(-linesMax)];
  return ['printed by the spec:', ...lines.map((line) => `  ${line}`), ''].join('\n');
}
