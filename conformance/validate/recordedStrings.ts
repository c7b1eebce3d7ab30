// Keeps recordings from changing the value of CHOOSE, which follows the order in which TLC first sees
// strings. That order is: the strings of the checked model, those of the run's constants (sorted),
// those that the spec's constant definitions compute, and all other recorded ones (sorted).

import type { TlaValue } from '../value/value.ts';
import { modelValueName, tlaText, type Spelling } from './tlaText.ts';

export class RecordedStrings implements Spelling {
  readonly #ofModel: ReadonlySet<string>;
  readonly #deferred = new Set<string>();
  readonly modelValue = modelValueName;

  constructor(modelOrder: readonly string[]) {
    this.#ofModel = new Set(modelOrder);
  }

  isDeferred(text: string): boolean {
    if (this.#ofModel.has(text)) return false;
    this.#deferred.add(text);
    return true;
  }

  /** The strings whose order is fixed before anything is evaluated, in a run with these constants. */
  orderWith(constants: ReadonlyMap<string, TlaValue>): readonly string[] {
    const own = new RecordedStrings([]);
    for (const value of constants.values()) tlaText(value, own);
    return [...new Set([...this.#ofModel, ...[...own.#deferred].sort()])];
  }

  /** Must precede every recorded value: TLC evaluates constant definitions in the order of the text. */
  definition(): string {
    return `BisimStrings == ${tlaText([...this.#deferred].sort(), this)}`;
  }
}
