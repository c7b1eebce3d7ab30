/**
 * The bank workload: accounts that all customers share, and a visit counter. A transfer is a
 * transaction on three items, namely two balances and a receipt.
 *
 * Invariants:
 * - Each balance matches the stored receipts, which exposes a transaction that was applied partly
 *   or twice.
 * - The counter counts each visit exactly once.
 */
import { checkAnswer, said, settled } from './customer.ts';
import type { Customer } from './customer.ts';
import type { Answer, ItemJson } from './endpointCalls.ts';
import type { Findings } from './findings.ts';

export const bankTable = (name: string): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
});

const accounts = Array.from({ length: 16 }, (_, i) => `account-${i + 1}`);
const opening = 1_000;
const amountMax = 300;
const visits = 'visits';
const cancelled = 'TransactionCanceledException';

const numberOf = (item: ItemJson | undefined, name: string): number => Number(item?.[name]?.N ?? 0);

/** Only a transfer's first condition may fail, and only on an account with insufficient funds. */
function checkReasons({ findings }: Customer, { body }: Answer, amount: number): void {
  for (const [at, { Code, Item }] of (body.CancellationReasons ?? []).entries()) {
    if (Code !== 'ConditionalCheckFailed') continue;
    const isRight = at === 0 && Item !== undefined && numberOf(Item, 'balance') < amount;
    findings.expect('answers', isRight, () => {
      const found = Item === undefined ? 'nothing' : `a balance of ${numberOf(Item, 'balance')}`;
      return `condition ${at + 1} of a transfer of ${amount} failed on ${found}`;
    });
  }
}

export class Bank {
  readonly #table: string;
  /** The receipt IDs of acknowledged transfers. */
  readonly #committed = new Set<string>();
  /** The receipt IDs of transfers that were cancelled after an attempt with an unknown outcome. */
  readonly #open = new Set<string>();
  readonly #visits = { counted: 0, unknown: 0 };
  #transfers = 0;

  constructor(table: string) {
    this.#table = table;
  }

  async open(customer: Customer): Promise<void> {
    for (const id of accounts) {
      const answer = await settled(customer, 'PutItem', {
        TableName: this.#table,
        Item: { id: { S: id }, balance: { N: String(opening) } },
        ConditionExpression: 'attribute_not_exists(id)',
      });
      if (answer.is !== 'ok' && !answer.wasUnknown) throw new Error(`PutItem: ${said(answer)}`);
    }
  }

  /** Returns whether the transfer was acknowledged. */
  async transfer(customer: Customer): Promise<boolean> {
    const { dice } = customer;
    const from = dice.oneOf(accounts);
    const to = dice.oneOf(accounts.filter((id) => id !== from));
    const amount = dice.between(1, amountMax);
    const id = `receipt-${(this.#transfers += 1)}`;
    const receipt = { id: { S: id }, from: { S: from }, to: { S: to }, amount: { N: `${amount}` } };
    const answer = await settled(customer, 'TransactWriteItems', {
      // An idempotency token has at most 36 characters and must be unique in the region. The
      // table's name ends with the game day's ID.
      ClientRequestToken: `${this.#table}${this.#transfers}`.slice(-36),
      TransactItems: [
        this.#addition(from, -amount),
        this.#addition(to, amount),
        { Put: { TableName: this.#table, Item: receipt } },
      ],
    });
    checkAnswer(customer, answer, cancelled);
    checkReasons(customer, answer, amount);
    if (answer.is === 'ok') this.#committed.add(id);
    else if (answer.wasUnknown) this.#open.add(id);
    return answer.is === 'ok';
  }

  #addition(id: string, amount: number): object {
    const values = { ':amount': { N: `${amount}` }, ':least': { N: `${-amount}` } };
    return {
      Update: {
        TableName: this.#table,
        Key: { id: { S: id } },
        UpdateExpression: 'ADD balance :amount',
        ConditionExpression: 'balance >= :least',
        ExpressionAttributeValues: values,
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    };
  }

  /**
   * Reads all accounts in one transaction and checks their total. Returns false if the read
   * conflicted with a transfer or got no response.
   */
  async count(customer: Customer): Promise<boolean> {
    const gets = accounts.map((id) => ({
      Get: { TableName: this.#table, Key: { id: { S: id } } },
    }));
    const answer = await customer.call('TransactGetItems', { TransactItems: gets });
    checkAnswer(customer, answer, cancelled);
    const { Responses: found } = answer.body;
    if (found === undefined) return false;
    const sum = found.reduce((all, { Item }) => all + numberOf(Item, 'balance'), 0);
    const right = opening * accounts.length;
    customer.findings.expect(
      'books',
      sum === right,
      () => `a reader saw a total of ${sum}, expected ${right}`,
    );
    return true;
  }

  /** Increments the counter. This is never retried, because it would count twice. */
  async visit(customer: Customer): Promise<void> {
    const answer = await customer.call('UpdateItem', {
      TableName: this.#table,
      Key: { id: { S: visits } },
      UpdateExpression: 'ADD visits :one',
      ExpressionAttributeValues: { ':one': { N: '1' } },
    });
    checkAnswer(customer, answer);
    if (answer.is === 'ok') this.#visits.counted += 1;
    if (answer.is === 'unknown') this.#visits.unknown += 1;
  }

  /** Checks the table's stored items against the responses that customers received. */
  audit(items: readonly ItemJson[], findings: Findings): void {
    const stored = new Map(items.map((item) => [item['id']?.S ?? '', item]));
    for (const id of this.#committed)
      findings.expect('lost', stored.has(id), () => `${id} was acknowledged but is not stored`);
    const due = new Map(accounts.map((id) => [id, opening]));
    for (const [id, receipt] of stored) {
      if (due.has(id) || id === visits) continue;
      const isKnown = this.#committed.has(id) || this.#open.has(id);
      findings.expect('books', isKnown, () => `${id} is stored but was never committed`);
      const [from = '', to = ''] = [receipt['from']?.S, receipt['to']?.S];
      due.set(from, (due.get(from) ?? 0) - numberOf(receipt, 'amount'));
      due.set(to, (due.get(to) ?? 0) + numberOf(receipt, 'amount'));
    }
    for (const [id, right] of due) {
      const balance = numberOf(stored.get(id), 'balance');
      findings.expect('books', balance === right && balance >= 0, () => {
        return `${id} has ${balance}, but its receipts add up to ${right}`;
      });
    }
    const { counted, unknown } = this.#visits;
    const count = numberOf(stored.get(visits), visits);
    const told = (): string => `${count} visits are stored, but ${counted} were acknowledged`;
    findings.expect('lost', count >= counted, told);
    findings.expect('books', count <= counted + unknown, told);
  }
}
