/**
 * A request together with its meaning. The meaning comes from the request as the client sends it,
 * never from what the endpoint passes on to the nodes.
 */
import type { EndpointResponse } from '../simulatedEndpoint.ts';
import type { Flags, Generator } from './generator.ts';
import { jsonItemText, sum } from './items.ts';
import type { Item, Json } from './items.ts';
import { conditionFailedText } from './tableModel.ts';
import type { Call, Consistency, Cost, Query, Result } from './tableModel.ts';

/** What became of a call: its result, no effect, or an effect that the client cannot know. */
export type Outcome = Result | 'rejected' | 'unknown';

export const isApplied = (outcome: Outcome): boolean =>
  typeof outcome === 'object' && !outcome.text.startsWith(conditionFailedText(''));

export interface Plan {
  readonly request: Json;
  readonly calls: readonly Call[];
  /** A Scan costs as much as this query would if all items had its partition key. */
  readonly scan?: Query;
  /**
   * Returns the outcome of each call, given a success or an error that is about the items. Throws
   * `WrongResponse` if the response is wrong in every state of the table.
   */
  readonly outcomesOf: (response: EndpointResponse) => readonly Outcome[];
  /** Returns the entries in a response from a global index, which must all have been written. */
  readonly entriesOf?: (json: Json) => readonly Item[];
}

export type Planner = (generator: Generator) => Plan;

export class WrongResponse extends Error {}

export function ensure(isTrue: boolean, problem: string): void {
  if (!isTrue) throw new WrongResponse(problem);
}

export const consistencyOf = (flags: Flags): Consistency =>
  flags['ConsistentRead'] === true ? 'consistent' : 'eventual';

const outcomesByError: Readonly<Record<string, Outcome>> = {
  gone: 'unknown',
  InternalServerError: 'unknown',
  TransactionInProgress: 'unknown',
  ServiceUnavailable: 'rejected',
  TransactionConflict: 'rejected',
  // The reason of an item whose transaction was cancelled because of another item.
  None: 'rejected',
};

/** The outcome of a call that failed. `json` is the error, or the item's reason in it. */
export function outcomeOfError(code: string, json: Json): Outcome {
  if (code === 'ConditionalCheckFailed' || code === 'DuplicateItem')
    return { text: conditionFailedText(jsonItemText(json['Item'])) };
  ensure(code in outcomesByError, `the error ${code} is unexpected`);
  return outcomesByError[code]!;
}

export const outcomeOfReason = (reason: unknown): Outcome =>
  outcomeOfError(String((reason as Json)['Code']), reason as Json);

/** Builds `outcomesOf` from the handler of a success. */
export function unlessError(
  calls: readonly Call[],
  onSuccess: (json: Json) => readonly Outcome[],
): Plan['outcomesOf'] {
  return ({ error, json }) => {
    if (error === undefined) return onSuccess(json);
    if (error === 'TransactionCanceled')
      return (json['CancellationReasons'] as unknown[]).map(outcomeOfReason);
    const outcome = outcomeOfError(error, json);
    return calls.map(() => outcome);
  };
}

interface Capacity {
  readonly CapacityUnits: number;
  readonly Table?: Capacity;
  readonly LocalSecondaryIndexes?: Readonly<Record<string, Capacity>>;
  readonly GlobalSecondaryIndexes?: Readonly<Record<string, Capacity>>;
}

function costOfCapacity(capacity: Capacity, detail: unknown): Cost {
  const { CapacityUnits: total, Table, LocalSecondaryIndexes, GlobalSecondaryIndexes } = capacity;
  ensure((Table !== undefined) === (detail === 'INDEXES'), 'ConsumedCapacity has the wrong detail');
  if (Table === undefined) return { total };
  const all = Object.entries({ table: Table, ...LocalSecondaryIndexes, ...GlobalSecondaryIndexes });
  const parts = Object.fromEntries(all.map(([name, each]) => [name, each.CapacityUnits]));
  ensure(sum(Object.values(parts)) === total, 'the parts of ConsumedCapacity do not add up');
  return { total, parts };
}

/** The costs in a response, of which there must be `count` if the request asked for them. */
export function costsOf(flags: Flags, json: Json, count = 1): readonly Cost[] {
  const detail = flags['ReturnConsumedCapacity'] ?? 'NONE';
  const capacities = [json['ConsumedCapacity'] ?? []].flat() as Capacity[];
  const expectedCount = detail === 'NONE' ? 0 : count;
  ensure(capacities.length === expectedCount, `expected ${expectedCount} ConsumedCapacity`);
  return capacities.map((capacity) => costOfCapacity(capacity, detail));
}
