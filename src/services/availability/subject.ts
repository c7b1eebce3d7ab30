/**
 * Classifies a request as a read or a write of items, and finds the tables that it names.
 *
 * Invariant: Any input is accepted, validated or not, and is processed in linear time. The returned
 * names may therefore not be those of existing tables.
 */
import type { Kind } from './counts.ts';

export interface Subject {
  readonly kind: Kind;
  readonly tables: readonly string[];
}

type Json = Readonly<Record<string, unknown>>;

/** No valid request has more parts than this. */
const partsMax = 100;
const statementLengthMax = 8_192;

const objectIn = (value: unknown): Json =>
  typeof value === 'object' && value !== null ? (value as Json) : {};
const partsIn = (value: unknown): readonly Json[] =>
  Array.isArray(value) ? value.slice(0, partsMax).map(objectIn) : [];

/** A table may be identified by its ARN. */
const nameIn = (name: string): string =>
  name.startsWith('arn:') ? name.slice(name.indexOf('/') + 1) : name;

const namesIn = (values: readonly unknown[]): readonly string[] => [
  ...new Set(values.filter((value) => typeof value === 'string').map(nameIn)),
];

const ofItem =
  (kind: Kind) =>
  ({ TableName }: Json): Subject => ({
    kind,
    tables: typeof TableName === 'string' ? [nameIn(TableName)] : [],
  });

const ofBatch =
  (kind: Kind) =>
  ({ RequestItems }: Json): Subject => ({
    kind,
    tables: namesIn(Object.keys(objectIn(RequestItems)).slice(0, partsMax)),
  });

const ofTransaction =
  (kind: Kind) =>
  ({ TransactItems }: Json): Subject => {
    const actions = partsIn(TransactItems).map((item) => objectIn(Object.values(item)[0]));
    return { kind, tables: namesIn(actions.map(({ TableName }) => TableName)) };
  };

/**
 * A regular expression suffices, and spares clients, which run this code too, the PartiQL parser.
 */
const tableOfStatement = /\b(?:from|into|update)\s+(?:"([^"]{1,300})"|(\w+))/i;

function ofStatements(statements: readonly Json[]): Subject {
  const texts = statements.map(({ Statement }) =>
    typeof Statement === 'string' ? Statement.slice(0, statementLengthMax) : '',
  );
  const tables = texts.map((text) => tableOfStatement.exec(text)).map((at) => at?.[1] ?? at?.[2]);
  const isRead = texts.every((text) => /^\s*select\b/i.test(text));
  return { kind: isRead ? 'read' : 'write', tables: namesIn(tables) };
}

const subjects = new Map<string, (request: Json) => Subject>([
  ['GetItem', ofItem('read')],
  ['Query', ofItem('read')],
  ['Scan', ofItem('read')],
  ['PutItem', ofItem('write')],
  ['UpdateItem', ofItem('write')],
  ['DeleteItem', ofItem('write')],
  ['BatchGetItem', ofBatch('read')],
  ['BatchWriteItem', ofBatch('write')],
  ['TransactGetItems', ofTransaction('read')],
  ['TransactWriteItems', ofTransaction('write')],
  ['ExecuteStatement', (request) => ofStatements([request])],
  ['BatchExecuteStatement', ({ Statements }) => ofStatements(partsIn(Statements))],
  ['ExecuteTransaction', ({ TransactStatements }) => ofStatements(partsIn(TransactStatements))],
]);

/** Returns undefined for an operation that does not access items, which is not counted. */
export const subjectOf = (operation: string, request: unknown): Subject | undefined =>
  subjects.get(operation)?.(objectIn(request));

/** A batch of statements returns status 200 even if some of them failed, so check each result. */
export const hasFailedPart = (answer: unknown): boolean =>
  partsIn(objectIn(answer)['Responses']).some(
    (part) => objectIn(part['Error'])['Code'] === 'InternalServerError',
  );
