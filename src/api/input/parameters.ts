/**
 * Typed access to the parameters of a request. The accessors do not validate, so the request must
 * already have passed `checkInput`.
 */
import { isObject } from '../../item/jsonTypes.ts';
import type { Json } from '../errors.ts';

const isGiven = (json: unknown): boolean => json !== undefined && json !== null;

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
  only(names: readonly string[]): Parameters {
    return new Parameters(Object.fromEntries(names.map((name) => [name, this.#json[name]])));
  }

  has(name: string): boolean {
    return isGiven(this.#get(name));
  }

  text(name: string): string | undefined {
    return this.#get(name) as string | undefined;
  }

  neededText(name: string): string {
    return this.#get(name) as string;
  }

  texts(name: string): readonly string[] | undefined {
    return this.#get(name) as readonly string[] | undefined;
  }

  flag(name: string): boolean | undefined {
    return this.#get(name) as boolean | undefined;
  }

  whole(name: string): number | undefined {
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

  neededObject(name: string): Json {
    return this.#get(name) as Json;
  }

  inner(name: string): Parameters | undefined {
    const json = this.object(name);
    return json && new Parameters(json);
  }

  /** Returns the structures in a map parameter, by key. */
  members(name: string): ReadonlyMap<string, Parameters> | undefined {
    const json = this.object(name);
    if (json === undefined) return undefined;
    const members = Object.entries(json).map(
      ([key, member]) => [key, new Parameters(member as Json)] as const,
    );
    return new Map(members);
  }

  list(name: string): readonly unknown[] | undefined {
    return this.#get(name) as readonly unknown[] | undefined;
  }

  /** Returns the structures in a list parameter, or none if it is absent. */
  each(name: string): readonly Parameters[] {
    return (this.list(name) ?? []).map((element) => new Parameters(element as Json));
  }

  /** Whether a parameter requests anything. An empty list and a disabled setting do not. */
  asksFor(name: string): boolean {
    const given = this.#get(name);
    if (Array.isArray(given)) return given.length > 0;
    if (!isObject(given)) return isGiven(given) && given !== false;
    return given['Enabled'] !== false;
  }
}
