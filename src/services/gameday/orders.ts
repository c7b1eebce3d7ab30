/**
 * The orders workload. A customer places, changes, reads, queries and deletes orders in a table
 * with a local and a global index. No other client writes these orders, so the customer knows what
 * should be stored.
 *
 * Invariant: every write is conditional on the previous version, so a later write cannot hide a
 * lost one.
 */
import { isDeepStrictEqual } from 'node:util';
import { checkAnswer, settled } from './customer.ts';
import type { Customer, Settled } from './customer.ts';
import type { ItemJson } from './endpointCalls.ts';

const key = (name: string, type: 'HASH' | 'RANGE'): object => ({
  AttributeName: name,
  KeyType: type,
});
const types = { customer: 'S', number: 'N', total: 'N', stage: 'S' };

export const ordersTable = (name: string): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: Object.entries(types).map(([AttributeName, AttributeType]) => {
    return { AttributeName, AttributeType };
  }),
  KeySchema: [key('customer', 'HASH'), key('number', 'RANGE')],
  LocalSecondaryIndexes: [
    {
      IndexName: 'byTotal',
      KeySchema: [key('customer', 'HASH'), key('total', 'RANGE')],
      Projection: { ProjectionType: 'KEYS_ONLY' },
    },
  ],
  GlobalSecondaryIndexes: [
    {
      IndexName: 'byStage',
      KeySchema: [key('stage', 'HASH'), key('total', 'RANGE')],
      Projection: { ProjectionType: 'INCLUDE', NonKeyAttributes: ['version'] },
    },
  ],
});

const stages = ['placed', 'paid', 'packed', 'shipped'];
/** A customer with this many orders deletes one instead of placing another. */
const ordersMax = 200;
/** Each branch is a partition key, so that a single customer writes to all groups. */
const branches = 16;
const conditionFailed = 'ConditionalCheckFailedException';

const keyOf = ({ customer, number }: ItemJson): ItemJson => ({
  customer: customer!,
  number: number!,
});
export const orderName = ({ customer, number }: ItemJson): string => `${customer?.S}/${number?.N}`;
export const versionText = (order: ItemJson | undefined): string =>
  order === undefined ? 'nothing' : `version ${order['version']?.N}`;

export class Orders {
  /** The last acknowledged version of each order, by name. */
  readonly kept = new Map<string, ItemJson>();
  /**
   * Orders that are never deleted, because an attempt to place them had an unknown outcome and
   * could recreate them.
   */
  readonly #lasting = new Set<string>();
  readonly #customer: Customer;
  readonly #table: string;
  #placed = 0;

  constructor(customer: Customer, table: string) {
    this.#customer = customer;
    this.#table = table;
  }

  async place(): Promise<void> {
    if (this.kept.size - this.#lasting.size >= ordersMax) return this.remove();
    const { name, dice } = this.#customer;
    const order = {
      customer: { S: `${name}-${dice.between(1, branches)}` },
      number: { N: String((this.#placed += 1)) },
      version: { N: '1' },
      stage: { S: 'placed' },
      total: { N: String(dice.between(1, 9_999)) },
      note: { S: 'é'.repeat(dice.between(1, 600)) },
    };
    const input = { Item: order, ConditionExpression: 'attribute_not_exists(customer)' };
    const { wasUnknown } = await this.#write('PutItem', input, orderName(order), order);
    if (wasUnknown) this.#lasting.add(orderName(order));
  }

  async change(): Promise<void> {
    const order = this.#any();
    if (order === undefined) return this.place();
    const { dice } = this.#customer;
    const stage = { S: dice.oneOf(stages) };
    const total = { N: String(dice.between(1, 9_999)) };
    const version = { N: String(Number(order['version']!.N) + 1) };
    const input = {
      Key: keyOf(order),
      UpdateExpression: 'SET stage = :stage, #total = :total ADD version :one',
      ConditionExpression: 'version = :version',
      ExpressionAttributeNames: { '#total': 'total' },
      ExpressionAttributeValues: {
        ':stage': stage,
        ':total': total,
        ':one': { N: '1' },
        ':version': order['version'],
      },
    };
    await this.#write('UpdateItem', input, orderName(order), { ...order, stage, total, version });
  }

  async remove(): Promise<void> {
    const order = this.#any();
    if (order === undefined || this.#lasting.has(orderName(order))) return this.change();
    const input = {
      Key: keyOf(order),
      ConditionExpression: 'version = :version',
      ExpressionAttributeValues: { ':version': order['version'] },
    };
    await this.#write('DeleteItem', input, orderName(order), undefined);
  }

  async read(): Promise<void> {
    const order = this.#any();
    if (order === undefined) return this.place();
    const input = { TableName: this.#table, Key: keyOf(order), ConsistentRead: true };
    const answer = await this.#customer.call('GetItem', input);
    checkAnswer(this.#customer, answer);
    if (answer.is === 'ok') this.#found(orderName(order), answer.body.Item);
  }

  /**
   * A consistent query of the local index must return exactly the orders that the customer expects.
   */
  async list(): Promise<void> {
    const customer = this.#any()?.['customer'];
    if (customer === undefined) return this.place();
    const answer = await this.#query('byTotal', 'customer', customer, { ConsistentRead: true });
    if (answer === undefined) return;
    const lines = (all: readonly ItemJson[]): string =>
      all
        .map((order) => `${orderName(order)}=${order['total']?.N}`)
        .sort()
        .join();
    const own = [...this.kept.values()].filter((order) => order['customer']?.S === customer.S);
    this.#customer.findings.expect('answers', lines(answer) === lines(own), () => {
      return `byTotal returned ${lines(answer)}, but ${lines(own)} was acknowledged`;
    });
  }

  /** The global index may lag, but must not have an entry under the wrong key. */
  async browse(): Promise<void> {
    const stage = { S: this.#customer.dice.oneOf(stages) };
    const found = (await this.#query('byStage', 'stage', stage, { Limit: 10 })) ?? [];
    const isRight = found.every((order) => order['stage']?.S === stage.S);
    this.#customer.findings.expect(
      'answers',
      isRight,
      () => `byStage returned orders in a stage other than ${stage.S}`,
    );
  }

  async #query(
    index: string,
    name: string,
    value: object,
    more: object,
  ): Promise<readonly ItemJson[] | undefined> {
    const answer = await this.#customer.call('Query', {
      TableName: this.#table,
      IndexName: index,
      KeyConditionExpression: `${name} = :value`,
      ExpressionAttributeValues: { ':value': value },
      ...more,
    });
    checkAnswer(this.#customer, answer);
    return answer.body.Items;
  }

  #any(): ItemJson | undefined {
    return this.kept.size === 0 ? undefined : this.#customer.dice.oneOf([...this.kept.values()]);
  }

  async #write(
    operation: string,
    input: object,
    name: string,
    after: ItemJson | undefined,
  ): Promise<Settled> {
    const whole = {
      TableName: this.#table,
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      ...input,
    };
    const answer = await settled(this.#customer, operation, whole);
    checkAnswer(this.#customer, answer, conditionFailed);
    const isRefused = answer.error === conditionFailed;
    const wasDone = isRefused && answer.wasUnknown && isDeepStrictEqual(answer.body.Item, after);
    if (answer.is === 'ok' || wasDone) {
      this.#customer.findings.note('lost');
      this.#keep(name, after);
    } else if (isRefused) this.#refused(name, answer.body.Item);
    return answer;
  }

  /**
   * Handles a failed condition. The acknowledged version satisfies every condition, so a failure on
   * that version is a wrong response.
   */
  #refused(name: string, found: ItemJson | undefined): void {
    const isAsKept = isDeepStrictEqual(found, this.kept.get(name));
    this.#customer.findings.expect('answers', !isAsKept, () => {
      return `order ${name}: a condition failed on ${versionText(found)}, which satisfies it`;
    });
    this.#found(name, found);
  }

  /**
   * Checks a version that was read. A lost write is reported only once, because the customer then
   * adopts the stored version.
   */
  #found(name: string, found: ItemJson | undefined): void {
    const order = this.kept.get(name);
    this.#customer.findings.expect('lost', isDeepStrictEqual(found, order), () => {
      return `order ${name}: ${versionText(order)} was acknowledged, but ${versionText(found)} was read`;
    });
    this.#keep(name, found);
  }

  #keep(name: string, order: ItemJson | undefined): void {
    if (order === undefined) this.kept.delete(name);
    else this.kept.set(name, order);
  }
}
