/** The records of a file of JSON or EDN, however they are laid out. */
import { withExactNumbers } from '../../../value/exactJson.ts';
import { HistoryFileError } from '../lineReader.ts';
import { SeveralHistories } from '../severalHistories.ts';
import { HistoryError } from '../../operation.ts';
import type { Fields } from './adapter.ts';
import { EdnReader } from './edn.ts';
import { fieldsNamed } from './fieldNames.ts';
import type { ForeignSource, Placed, TextSource } from './foreignHistory.ts';
import { NoObject, PieceReader } from './pieces.ts';
import type { Piece } from './pieces.ts';

type Syntax = 'json' | 'edn';

export async function* pieceRecords(
  text: TextSource,
  syntax: Syntax,
  { name, recover, history }: ForeignSource,
): AsyncIterable<Placed> {
  const pieces = new PieceReader(syntax);
  const told = new ToldApart(history ?? 1);
  try {
    for await (const chunk of text) {
      for (const piece of pieces.push(chunk)) {
        yield* told.recordsIn(
          syntax === 'edn' ? ednIn(piece, name) : jsonIn(piece, name),
          piece.line,
        );
      }
    }
    const torn = pieces.end();
    if (torn === undefined || recover) return told.refuseOthers(name, history);
    const what = 'the record that starts here is truncated; use --recover to skip it';
    throw new HistoryFileError(name, torn.line, what);
  } catch (cause) {
    if (!(cause instanceof NoObject)) throw cause;
    const what = `expected an object, one for each operation or event, found ${cause.found}`;
    throw new HistoryFileError(name, cause.line, what, cause);
  }
}

/**
 * `{"histories": [...]}`, or one `{"history": [...]}` after the other: what one says is nothing to the
 * others, so the records of one are given. Records by themselves are of one history.
 */
class ToldApart {
  readonly #wanted: number;
  #count = 0;

  constructor(wanted: number) {
    this.#wanted = wanted;
  }

  *recordsIn(record: unknown, line: number): Iterable<Placed> {
    const { histories, history } = record as Fields;
    const apart = Array.isArray(histories) ? histories : Array.isArray(history) ? [record] : [];
    if (apart.length === 0) yield* placed(record, line);
    for (const each of apart) {
      this.#count += 1;
      if (this.#count === this.#wanted) yield* placed(each, line, firstIn(record as Fields));
    }
  }

  refuseOthers(name: string, asked: number | undefined): void {
    if (asked === undefined && this.#count > 1) throw new SeveralHistories(name, this.#count);
    if (this.#wanted <= Math.max(1, this.#count)) return;
    const there = this.#count > 1 ? `${this.#count} histories` : 'one history';
    throw new HistoryError(`${name}: the file contains ${there}`);
  }
}

function placed(record: unknown, line: number, begun?: unknown): readonly Placed[] {
  if (Array.isArray(record)) return record.map((each) => ({ record: each, line, init: begun }));
  const inside = listWithin(record);
  if (inside === undefined) return [{ record, line }];
  const init = firstIn(record as Fields) ?? begun;
  return inside.map((each) => ({ record: each, line, init }));
}

function ednIn({ text, line }: Piece, name: string): unknown {
  try {
    return new EdnReader(text).next();
  } catch (cause) {
    throw new HistoryFileError(name, line, `no EDN: ${(cause as Error).message}`, cause);
  }
}

function jsonIn({ text, line }: Piece, name: string): unknown {
  const { text: exact, lost } = withExactNumbers(text);
  if (lost !== undefined) {
    throw new HistoryFileError(
      name,
      line,
      `${lost} cannot be represented exactly: write it as a string`,
    );
  }
  try {
    return JSON.parse(exact);
  } catch (cause) {
    throw new HistoryFileError(name, line, `no JSON: ${(cause as Error).message}`, cause);
  }
}

/** `{"history": [...]}`: an object around the list of the operations. */
function listWithin(record: unknown): readonly unknown[] | undefined {
  const all = Object.values(record as object).filter((value): value is object[] => {
    return Array.isArray(value) && value.length > 0 && value.every(isObject);
  });
  const lists = all.length > 1 ? all.filter(([first]) => isDone(first as object)) : all;
  const fields = Object.keys(record as object);
  const isRecord = ['process', 'op', 'f', 'type', 'Input'].some((field) => fields.includes(field));
  return lists.length === 1 && !isRecord ? lists[0] : undefined;
}

/** Beside the operations others may be listed: nodes, settings, faults. */
function isDone(record: object): boolean {
  const fields = fieldsNamed(Object.keys(record));
  const isNamed = fields.has('op') || fields.has('type') || 'f' in record || 'Input' in record;
  return isNamed && fields.size > 2;
}

const isObject = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The initial value that a record declares, if any. */
export function firstIn({ init, initial }: Fields): unknown {
  return init ?? initial ?? undefined;
}
