/** Generates a linearizable history, and then plants a wrong result in one of its reads. */
import type { Operation } from '../../../../conformance/history.ts';
import { generate } from './generator.ts';
import type { Random } from './generator.ts';

const operationMixes = [
  ['get', 'put'],
  ['get', 'put', 'cas', 'cas'],
  ['get', 'get', 'put', 'append', 'cas', 'delete'],
  ['get', 'append'],
];

export interface PlantedHistory {
  readonly history: readonly Operation[];
  /**
   * The changed read. Its new result may still be legal, so the history is not always a violation.
   */
  readonly changedRead: Operation;
}

/** Returns undefined if the generated history has no completed read. */
export function plantWrongRead(random: Random): PlantedHistory | undefined {
  const history = generate(
    {
      clients: 2 + random(10),
      operations: [20, 60, 200][random(3)] as number,
      keys: 1,
      values: 2 + random(5),
      kinds: operationMixes[random(operationMixes.length)] as string[],
      info: [0, 2, 5][random(3)] as number,
      fail: 0,
      ties: 10,
      unique: random(4) === 0,
    },
    random,
  );
  const reads = history.filter(({ op, status }) => op === 'get' && status === 'ok');
  const read = reads[random(reads.length)];
  if (read === undefined) return undefined;
  const earlierResults = reads
    .filter((operation) => (operation.return as number) < read.invoke)
    .map((operation) => operation.result);
  const wrongResults = [null, 'nowhere', ...earlierResults.slice(-8)].filter(
    (value) => value !== read.result,
  );
  const changedRead = { ...read, result: wrongResults[random(wrongResults.length)] };
  return {
    history: history.map((operation) => (operation === read ? changedRead : operation)),
    changedRead,
  };
}
