/** The terminal output of the commands that give each of their inputs a verdict. */
import { detailLines, expandTabs } from '../../base/errors/diagnostic.ts';
import { printable } from '../../base/text/printable.ts';
import { preventsPass } from '../../base/verdict/conclude.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import { counted, listOf } from '../../base/text/quantities.ts';

/** A trace or a history. */
export interface CheckedInput {
  readonly name: string;
  readonly verdict: 'failed' | 'inconclusive' | 'ok';
  readonly size: string;
  readonly notes: readonly string[];
  /** Called only for the inputs that are shown, since it may read their files. */
  readonly details: () => readonly string[];
}

interface RunEnding {
  readonly exitCode: number;
  readonly gaps: readonly Gap[];
  readonly strict: boolean;
}

const shownMax = 3;

/** Nothing may read like a pass in a run that has no verdict, unless other inputs alone are the cause. */
function doPassesStand(inputs: CheckedInput[], { exitCode, gaps, strict }: RunEnding): boolean {
  if (exitCode === exitCodes.ok || inputs.some(({ verdict }) => verdict === 'failed')) return true;
  if (exitCode !== exitCodes.inconclusive) return false;
  const undecided = inputs.filter(({ verdict }) => verdict === 'inconclusive');
  const names = new Set<string | undefined>(undecided.map(({ name }) => name));
  const causes = gaps.filter((each) => preventsPass(each, strict));
  return causes.every(({ subject, name }) => names.has(subject) || names.has(name));
}

/** Shows a few inputs with each verdict, those with notes first, and counts the rest. */
export function inputsText(inputs: CheckedInput[], ending: RunEnding, verbose = false): string {
  const hasVerdict = doPassesStand(inputs, ending);
  const lines = ['failed', 'inconclusive', 'ok'].flatMap((verdict) => {
    const word = verdict === 'ok' && !hasVerdict ? 'no violation found' : verdict;
    const group = inputs.filter((each) => each.verdict === verdict);
    if (verdict === 'ok') group.sort((a, b) => b.notes.length - a.notes.length);
    const rest = verbose ? [] : group.splice(shownMax);
    const shown = group.flatMap(({ name, size, notes, details }) => [
      `${name}: ${word} (${size})`,
      ...[...details(), ...notes.map((note) => `note: ${note}`)].map((line) => `  ${line}`),
    ]);
    if (rest.length === 0) return shown;
    const names = rest.map(({ name }) => name);
    const notes = rest.flatMap((each) => each.notes).length;
    const hidden = notes === 0 ? 'them' : `them, and ${counted(notes, 'note')}`;
    return [
      ...shown,
      `${listOf(names, verdict === 'ok' ? 1 : 20)}: ${word} (--verbose shows ${hidden})`,
    ];
  });
  return lines.map((line) => `${printable(line)}\n`).join('');
}

/** `nouns` is the plural for the inputs, and `standard` is what they were checked against. */
export function inputsSummary(
  inputs: CheckedInput[],
  exitCode: number,
  nouns: string,
  standard: string,
): string {
  const failed = inputs.filter(({ verdict }) => verdict === 'failed').length;
  const isSingle = inputs.length === 1;
  const all = isSingle ? printable(inputs[0]!.name) : `${inputs.length} ${nouns}`;
  const some = isSingle ? all : `${failed} of ${all}`;
  if (failed > 0) return `${some} ${failed === 1 ? 'violates' : 'violate'} ${standard}`;
  const claim = `${all} ${isSingle ? 'satisfies' : 'satisfy'} ${standard}`;
  return exitCode === 0 ? claim : `cannot confirm that ${claim}`;
}

export type Place = Readonly<{ file: string; line: number; column?: number; text?: string }>;

/** Quotes a line, if its `source` is known. With a column, it also marks the `text` there. */
export function quotedLines(
  source: string | undefined,
  { line, column, text = '' }: Place,
): string[] {
  const endColumn = column && column + text.length - 1;
  const excerpt = { source: source && expandTabs(source), line, column, endColumn };
  return detailLines({ ...excerpt }).slice(0, column ? 2 : 1);
}
