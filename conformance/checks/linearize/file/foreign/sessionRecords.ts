/**
 * Reads transactions grouped by session, as isolation checkers store them: the
 * `w(key,value,session,txn)` lines of Plume, PolySI and others, and dbcop's JSON. These formats
 * have no timestamps, only the order within each session, so positions in a session serve as
 * timestamps.
 */
import { sessionLine } from '../detectFormat.ts';
import { HistoryFileError } from '../lineReader.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';
import { objectLines } from './objectRecords.ts';
import { textLines } from './textLines.ts';

type MicroOperation = readonly [kind: 'r' | 'w', key: unknown, value: unknown];

interface Transaction {
  readonly session: unknown;
  readonly microOperations: MicroOperation[];
  readonly isCommitted: boolean;
  readonly line: number;
}

/** The transaction ID that marks an aborted transaction. */
const abortedId = '-1';

export async function* readSessionLines(
  source: TextSource,
  file: ForeignSource,
): AsyncIterable<SourceRecord> {
  const { name, recover, reader } = file;
  const transactions = new Map<string, Transaction>();
  for await (const { text, line } of textLines(source, file)) {
    if (text.trim() === '') continue;
    if (reader.log.facts.torn !== undefined) failInvalidLine(name, reader.log.facts.torn);
    const match = sessionLine.exec(text.trim());
    if (match === null) {
      if (!recover) failInvalidLine(name, line);
      reader.log.facts.torn = line;
      continue;
    }
    const [, kind, , , , txn] = match;
    const numbers = `[${match.slice(2, 5).join()}]`;
    const [key, value, session] = reader.parseJson(numbers, line) as unknown[];
    const id = txn === abortedId ? `line ${line}` : `${match[4]} ${txn}`;
    const isCommitted = txn !== abortedId;
    const transaction = transactions.get(id) ?? { session, microOperations: [], isCommitted, line };
    transaction.microOperations.push([kind as 'r' | 'w', key, value]);
    transactions.set(id, transaction);
  }
  for (const record of toSourceRecords(withoutInitializer([...transactions.values()])))
    yield { ...record, init: 0 };
}

function failInvalidLine(name: string, line: number): never {
  const problem = 'expected a read or a write as r(key,value,session,transaction)';
  throw new HistoryFileError(name, line, problem);
}

/** If the first transaction writes only zeros, it merely initializes the store. */
function withoutInitializer(transactions: readonly Transaction[]): readonly Transaction[] {
  const [first, ...others] = transactions;
  const isInitializer =
    first?.microOperations.every(([kind, , value]) => kind === 'w' && value === 0) === true;
  return isInitializer && others.length > 0 ? others : transactions;
}

/** To dbcop, version 0 is the initial value of every key to which no transaction writes it. */
function withNullAsInitialValue(transactions: readonly Transaction[]): readonly Transaction[] {
  const keysWrittenWithZero = new Set<unknown>();
  for (const { microOperations } of transactions) {
    for (const [kind, key, value] of microOperations)
      if (kind === 'w' && value === 0) keysWrittenWithZero.add(key);
  }
  return transactions.map((transaction) => ({
    ...transaction,
    microOperations: transaction.microOperations.map(([kind, key, value]): MicroOperation => {
      return [kind, key, value === 0 && !keysWrittenWithZero.has(key) ? null : value];
    }),
  }));
}

export async function* readSessionJson(
  source: TextSource,
  { name, reader }: ForeignSource,
): AsyncIterable<SourceRecord> {
  let jsonText = '';
  for await (const chunk of source) jsonText += chunk;
  const parsed = reader.parseJson(jsonText, 1);
  const lines = objectLines(parsed, { text: jsonText, line: 1 });
  const sessions = (
    Array.isArray(parsed) ? parsed : (parsed as { data: unknown }).data
  ) as DbcopTransaction[][];
  const transactions = sessions.flatMap((session, at) => {
    return session.map((transaction) => {
      const { events, committed = true, ...others } = transaction;
      const line = lines.get(transaction) ?? 1;
      for (const field of Object.keys(others)) reader.log.ignoreField(field);
      const microOperations = events.map((event) => parseMicroOperation(event, name, line));
      return { session: at + 1, microOperations, isCommitted: committed, line };
    });
  });
  yield* toSourceRecords(withNullAsInitialValue(transactions));
}

interface DbcopTransaction {
  readonly events: readonly unknown[];
  readonly committed?: boolean;
}

interface DbcopAccess {
  readonly variable: unknown;
  readonly version: unknown;
}

/** Parses an event, which is `["r", 0, 1]` or `{"Read": {"variable": 0, "version": 1}}`. */
function parseMicroOperation(event: unknown, name: string, line: number): MicroOperation {
  if (Array.isArray(event) && event.length === 3 && (event[0] === 'r' || event[0] === 'w'))
    return event as unknown as MicroOperation;
  const { Read, Write } = event as { readonly Read?: DbcopAccess; readonly Write?: DbcopAccess };
  const { variable, version = null, ...others } = Read ?? Write ?? {};
  if (variable !== undefined && Object.keys(others).length === 0)
    return [Read === undefined ? 'w' : 'r', variable, version];
  const found = JSON.stringify(event);
  throw new HistoryFileError(name, line, `expected a read or a write, found ${found}`);
}

/** Converts transactions to Bisim's format, using their positions in each session as timestamps. */
function* toSourceRecords(transactions: readonly Transaction[]): Iterable<SourceRecord> {
  const nextTimes = new Map<unknown, number>();
  for (const { session, microOperations, isCommitted, line } of transactions) {
    const invoke = nextTimes.get(session) ?? 0;
    nextTimes.set(session, invoke + 2);
    const value = microOperations.map(([kind, key, operand]) => [
      kind,
      key,
      kind === 'r' ? null : operand,
    ]);
    const result = microOperations.flatMap(([kind, , operand]) => (kind === 'r' ? [operand] : []));
    const status = isCommitted ? 'ok' : 'fail';
    const times = { invoke, return: invoke + 1, status };
    yield { record: { process: session, op: 'txn', key: null, value, result, ...times }, line };
  }
}
