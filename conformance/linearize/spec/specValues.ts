/** Converts the JSON values of a history to TLA+ values. */
import { parseValue } from '../../engine/tlaValues.ts';
import { fromPairs } from '../../engine/value/functions.ts';
import { model, setOf, string, tuple, type Value } from '../../engine/value/value.ts';
import { HistoryError } from '../../history/operation.ts';
import { UsageError } from '../../sources/usageError.ts';
import type { Cfg } from '../../spec/cfg.ts';
import { modelValuesIn } from '../../validate/loadModel.ts';
import { ValueError } from '../../value/valueError.ts';

const nullName = /^(?:nil|null|none|no_?val(?:ue)?|missing|empty)$/i;
const nullHint = `--null takes a constant of the cfg or a TLA+ value, such as Nil, 0 or '"none"'`;

export class SpecValues {
  readonly #modelValues: ReadonlySet<string>;
  readonly #null: Value | undefined;

  /** Without `nullText`, null is the cfg's only constant with a name such as `Nil`. */
  constructor(cfg: Cfg, nullText: string | undefined) {
    this.#modelValues = modelValuesIn(cfg);
    const constants = cfg.constants.filter(
      ({ kind, name }) =>
        kind === '=' && (nullText === undefined ? nullName.test(name) : name === nullText),
    );
    const text = constants.length === 1 ? constants[0]!.value : nullText;
    this.#null = text === undefined ? undefined : this.#parseNull(text);
  }

  #parseNull(text: string): Value {
    try {
      // Any other name would become a new model value, which equals nothing in the spec.
      if (!/^(?!TRUE$|FALSE$)[A-Za-z_]\w*$/.test(text) || this.#modelValues.has(text))
        return parseValue(text);
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
    }
    throw new UsageError(
      'bad-null',
      `${text} is not a value or a constant of the cfg`,
      `${nullHint}.`,
    );
  }

  /** @throws {@link HistoryError} if TLA+ has no such value. */
  of(json: unknown, isSet = false): Value {
    if (typeof json === 'boolean') return json;
    if (typeof json === 'string') return this.#modelValues.has(json) ? model(json) : string(json);
    if (typeof json === 'number' && json === (json | 0)) return json | 0;
    if (json === null) {
      if (this.#null !== undefined) return this.#null;
      throw new HistoryError(`cannot determine the spec's value for null: ${nullHint}`);
    }
    if (typeof json !== 'object')
      throw new HistoryError(`${String(json)} is not a 32-bit integer; record it as a string`);
    if (Array.isArray(json)) return (isSet ? setOf : tuple)(json.map((each) => this.of(each)));
    if ('#set' in json && Object.keys(json).length === 1) return this.of(json['#set'], true);
    return fromPairs(Object.entries(json).map(([name, each]) => [this.of(name), this.of(each)]));
  }
}
