/** Gives each signing region its own tables, as AWS and DynamoDB Local do. */
import type { Caller, Context } from '../context.ts';
import { validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import type { TableService } from '../tableService.ts';
import type { TestMode } from './testMode.ts';

/** More regions than AWS has. The limit exists because each region costs memory and timers. */
const regionsMax = 64;

type StartRegion = (host: string) => Promise<Pick<TableService, 'handleRequest'>>;

export class TestRegions {
  readonly #first: TestMode;
  readonly #start: StartRegion;
  readonly #others = new Map<string, ReturnType<StartRegion>>();
  #firstName: string | undefined;

  /** `first` serves the first region that a client signs for, and unsigned requests. */
  constructor(first: TestMode, start: StartRegion) {
    this.#first = first;
    this.#start = start;
  }

  async answer(operation: string, json: Json, context: Context, caller?: Caller): Promise<Json> {
    const name = caller?.region;
    this.#firstName ??= name;
    if (name === undefined || name === this.#firstName)
      return this.#first.answer(operation, json, context, caller);
    if (!this.#others.has(name)) {
      if (this.#others.size + 1 >= regionsMax)
        throw validation(
          `Test mode serves at most ${regionsMax} regions. Reuse one, or pass --shared-db`,
        );
      this.#others.set(name, this.#start(context.host));
    }
    return (await this.#others.get(name)!).handleRequest(operation, json, caller);
  }
}
