/**
 * Typed access to the parameters of a request. The accessors do not validate, so the request must
 * already have passed `checkInput`.
 */
import { isObject } from '../../item/jsonTypes.ts';
import type { Json } from '../errors.ts';

const isPresent = (json: unknown): boolean => json !== undefined && json !== null;

export class Parameters {
  readonly #json: Json;

  constructor(json: Json) {
    this.#json = json;
  }

  /** Treats null as absent. */
  #get(name: string): unknown {
    return this.#json[name] ?? undefined;
  }

  /**
   * Keeps only the named parameters. Use it to drop those that the operation does not define, which
   * have not been validated.
   */
  pick(names: readonly string[]): Parameters {
    return new Parameters(Object.fromEntries(names.map((name) => [name, this.#json[name]])));
  }

  has(name: string): boolean {
    return isPresent(this.#get(name));
  }

  text(name: string): string | undefined {
    return this.#get(name) as string | undefined;
  }

  requiredText(name: string): string {
    return this.#get(name) as string;
  }

  texts(name: string): readonly string[] | undefined {
    return this.#get(name) as readonly string[] | undefined;
  }

  flag(name: string): boolean | undefined {
    return this.#get(name) as boolean | undefined;
  }

  integer(name: string): number | undefined {
    const number = this.#get(name) as number | undefined;
    return number === undefined ? undefined : Math.trunc(number);
  }

  /** Converts a timestamp, which clients send in seconds. */
  timeMs(name: string): number | undefined {
    const seconds = this.#get(name) as number | undefined;
    return seconds === undefined ? undefined : Math.round(seconds * 1_000);
  }

  object(name: string): Json | undefined {
    return this.#get(name) as Json | undefined;
  }

  requiredObject(name: string): Json {
    return this.#get(name) as Json;
  }

  nested(name: string): Parameters | undefined {
    const json = this.object(name);
    return json && new Parameters(json);
  }

  /** Returns the structures in a map parameter, by key. */
  nestedMap(name: string): ReadonlyMap<string, Parameters> | undefined {
    const json = this.object(name);
    if (json === undefined) return undefined;
    const entries = Object.entries(json).map(
      ([key, member]) => [key, new Parameters(member as Json)] as const,
    );
    return new Map(entries);
  }

  list(name: string): readonly unknown[] | undefined {
    return this.#get(name) as readonly unknown[] | undefined;
  }

  /** Returns the structures in a list parameter, or none if it is absent. */
  nestedList(name: string): readonly Parameters[] {
    return (this.list(name) ?? []).map((element) => new Parameters(element as Json));
  }

  /** Whether a parameter requests anything. An empty list and a disabled setting do not. */
  isRequested(name: string): boolean {
    const value = this.#get(name);
    if (Array.isArray(value)) return value.length > 0;
    if (!isObject(value)) return isPresent(value) && value !== false;
    return value['Enabled'] !== false;
  }
}
