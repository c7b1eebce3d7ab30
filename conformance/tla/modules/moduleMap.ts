/**
 * Maps ranges of a module's checked text to the user's file. Up to three steps lie between the two:
 * Unicode is converted, a PlusCal algorithm is translated, and a module is taken out of another's file.
 *
 * Invariant: mapping a range twice gives the same result as mapping it once.
 */
import { expandTabs, type SourceRange } from '../../base/errors/diagnostic.ts';
import { algorithmMapOf, type AlgorithmMap } from './algorithmMap.ts';
import { hostOf } from './embeddedModules.ts';
import type { Origin } from './origin.ts';
import { conversionOf, type Conversion } from './unicode/conversion.ts';

interface Steps {
  readonly conversion: Conversion | undefined;
  readonly algorithm: AlgorithmMap | undefined;
  /** The module in whose file this one is. */
  readonly host: string | undefined;
}

const linesOf = (text: string): string[] => text.split(/\r\n|\r|\n/);

export class ModuleMap {
  readonly writtenText: string;
  readonly #checkedText: string;
  readonly #steps: Steps;

  constructor(checkedText: string, steps: Steps) {
    this.writtenText = (steps.conversion ?? steps.algorithm)?.writtenText ?? checkedText;
    this.#checkedText = checkedText;
    this.#steps = steps;
  }

  get isConverted(): boolean {
    return this.#steps.conversion !== undefined;
  }

  /** The user's text, followed by the lines that only the checked text has. */
  get shownText(): string {
    const { algorithm, conversion } = this.#steps;
    const text = algorithm?.shownText ?? this.#checkedText;
    if (conversion === undefined) return text;
    return [...linesOf(this.writtenText), ...linesOf(text).slice(conversion.lineCount)].join('\n');
  }

  /** Whether the map also applies to another text, such as a mutant of the checked one. */
  fits(text: string): boolean {
    const { algorithm, conversion } = this.#steps;
    return conversionOf(text) === conversion && (algorithm?.fits(text) ?? true);
  }

  /** Undefined if the range is where the user wrote it. */
  originOf(range: SourceRange): Origin | undefined {
    const { algorithm, conversion, host } = this.#steps;
    const translated = algorithm?.originOf(range);
    const isConverted = conversion !== undefined && range.line > conversion.lineCount;
    if (!isConverted && host === undefined) return translated;
    const { line, column, endLine = line, endColumn = column } = translated ?? range;
    const end = this.#beforeConversion(endLine, endColumn);
    const callLine = translated?.callLine;
    return {
      ...this.#beforeConversion(line, column),
      endLine: end.line,
      endColumn: end.column,
      kind: translated?.kind ?? 'moved',
      ...(callLine !== undefined && { callLine: this.#beforeConversion(callLine, 1).line }),
      ...(host !== undefined && { module: host }),
    };
  }

  /** The line of the user's file for the first token of a line. */
  writtenLine(line: number): number {
    return this.#beforeConversion(this.#steps.algorithm?.writtenLine(line) ?? line, 1).line;
  }

  /** The lines of the user's file, with their tabs expanded. */
  writtenLines(): string[] {
    return linesOf(this.writtenText).map(expandTabs);
  }

  #beforeConversion(line: number, column: number): { line: number; column: number } {
    return this.#steps.conversion?.writtenPosition({ line, column }) ?? { line, column };
  }
}

/** Undefined for a module that is checked as it was written, and has no algorithm. */
export function moduleMapOf(checkedText: string): ModuleMap | undefined {
  const host = hostOf(checkedText);
  const text = host?.text ?? checkedText;
  const steps = {
    conversion: conversionOf(text),
    algorithm: algorithmMapOf(text),
    host: host?.name,
  };
  return Object.values(steps).some(Boolean) ? new ModuleMap(text, steps) : undefined;
}

/** A text that has the right line for every location, whether or not it has been mapped. */
export const shownText = (checkedText: string): string =>
  moduleMapOf(checkedText)?.shownText ?? checkedText;
