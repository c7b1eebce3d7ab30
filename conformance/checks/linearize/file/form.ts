/**
 * The form of a history file: the choices that its syntax leaves open. In Jepsen's `:value [1 2]`,
 * for example, 1 may be a key or half of a value. The user may declare each choice. Otherwise the
 * reader infers it from the whole file, and says which other reading the file allows.
 */
import { HistoryError } from '../../../base/errors/historyError.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { fieldRoles, type Field } from './foreign/fieldNames.ts';

/** What is declared or inferred about a history file. */
export interface HistoryForm {
  /** `records` are JSON or EDN objects with named fields, and a `table` is CSV or similar. */
  readonly format?:
    | ('bisim' | 'jepsen' | 'jepsen-log' | 'porcupine')
    | ('records' | 'table' | 'plume' | 'dbcop');
  /** Jepsen: whether each value is a `[key value]` tuple, as with jepsen.independent. */
  readonly keys?: 'independent' | 'none';
  /** What orders Jepsen's events. Other events can only be declared to be ordered by `lines`. */
  readonly order?: 'lines' | 'time' | 'index';
  /** Jepsen: which event of a write has the value that was written. */
  readonly arguments?: 'calls' | 'completions';
  /** Jepsen: whether a process that is not numbered from 0, other than the nemesis, is a client. */
  readonly clients?: 'all' | 'numbered';
  /** What pairs a response with its call. By `process`, ids only tell apart one process's calls. */
  readonly pairs?: 'process' | 'id';
  /** Whether a table's `3.2` and `3.20` are one value. */
  readonly spellings?: 'equal' | 'distinct';
  /** Whether the results 0 and 1 of locks and transfers mean false and true. */
  readonly digits?: 'flags' | 'values';
  /** Whether a read of `"7"` may stand for 7, and one of `"NotFound"` for null. */
  readonly types?: 'exact' | 'converted';
  /** Whether a date with fewer digits than others was cut, so that its event may be later. */
  readonly dates?: 'exact' | 'cut';
  /** Whether keys or processes that differ only in type, case or surrounding space are one. */
  readonly names?: 'exact' | 'merged';
  /** What a write returns, if the model does not compare it: a receipt, a refusal or the old value. */
  readonly replies?: 'ignored' | 'refusals' | 'previous';
  /** Whether `position` orders writes, even against their times. */
  readonly positions?: 'trusted' | 'ignored';
  /** Whether a custom model's `partition` may separate the operations on one key. */
  readonly partitions?: 'model' | 'keys';
  /** Declares that an operation which ended without a status succeeded, whatever its other fields say. */
  readonly statuses?: 'ok';
  /** The name of the field or column that has each role, such as `{ process: 'client' }`. */
  readonly fields?: Readonly<Partial<Record<Field, string>>>;
}

export type FormChoice = Exclude<keyof HistoryForm, 'fields'>;

export const formChoices: { readonly [Name in FormChoice]: readonly (HistoryForm[Name] & {})[] } = {
  format: ['bisim', 'jepsen', 'jepsen-log', 'porcupine', 'records', 'table', 'plume', 'dbcop'],
  keys: ['independent', 'none'],
  order: ['lines', 'time', 'index'],
  arguments: ['calls', 'completions'],
  clients: ['all', 'numbered'],
  pairs: ['process', 'id'],
  spellings: ['equal', 'distinct'],
  digits: ['flags', 'values'],
  types: ['exact', 'converted'],
  dates: ['exact', 'cut'],
  names: ['exact', 'merged'],
  replies: ['ignored', 'refusals', 'previous'],
  positions: ['trusted', 'ignored'],
  partitions: ['model', 'keys'],
  statuses: ['ok'],
};

/** An inferred choice for which the file also allows another reading. */
export interface Doubt {
  readonly name: string;
  /** The declarations that select each reading. */
  readonly chosen: HistoryForm;
  readonly other: HistoryForm;
  /** What in the file allows the other reading. */
  readonly evidence: string;
  /** Set if the doubt remains even if the file cannot be read in the other way. */
  readonly isBinding?: boolean;
}

/** Names the two readings, and says how to declare one. */
export function doubtTexts({
  chosen,
  other,
}: Pick<Doubt, 'chosen' | 'other'>): Record<'chosen' | 'other' | 'next', string> {
  const settings = (declared: HistoryForm): string => {
    const { form, field } = formFlags(declared);
    return `with ${form || field}`;
  };
  const flag = (declared: HistoryForm): string => {
    const { form, field } = formFlags(declared);
    return form === '' ? `--field ${shellWord(field)}` : `--form ${form}`;
  };
  const next = `Declare ${flag(chosen)} or ${flag(other)}, whichever the file means.`;
  return { chosen: settings(chosen), other: settings(other), next };
}

/** What one pass over a file found out too late, so that the next pass starts with it. */
export interface Revision extends Pick<HistoryForm, 'keys' | 'arguments'> {
  /** Set if reads have a field for their result, so that a `value` may only repeat the call's. */
  readonly hasResultField?: true;
  /** Set if replies wrap their status and their value in an object. */
  readonly hasEnvelopes?: true;
  /** Porcupine's writes return a flag that is sometimes true, so that false has a meaning. */
  readonly hasWriteFlags?: true;
  /** Porcupine's reads return a false `Ok` even with a value, so it does not mark a missing key. */
  readonly hasUnusedOk?: true;
  /** The zero value that Porcupine's keys can hold, and that its reads omit from their outputs. */
  readonly omittedZero?: unknown;
  /** The processes whose events are skipped. */
  readonly nonClients?: ReadonlySet<unknown>;
}

/** Throws on an unknown name or value, which must not pass for a declaration. */
export function checkForm({ fields = {}, ...choices }: HistoryForm): void {
  for (const [name, value] of Object.entries(choices)) {
    checkAmong(name, Object.keys(formChoices), '--form');
    if (value !== undefined) checkAmong(value, formChoices[name as FormChoice], `--form ${name}`);
  }
  for (const role of Object.keys(fields)) checkAmong(role, fieldRoles, '--field');
  const { format = 'records' } = choices;
  if (Object.keys(fields).length > 0 && format !== 'records' && format !== 'table')
    throw contradiction('format', format, '--field applies only to records and tables');
}

function checkAmong(word: string, known: readonly string[], flag: string): void {
  if (known.includes(word)) return;
  throw new HistoryError(`${flag} has no "${word}": expected one of ${known.join(', ')}`);
}

/** The error for a declaration that the file contradicts. */
export function contradiction(name: FormChoice, value: string, fact: string): HistoryError {
  return new HistoryError(`--form ${name}=${value} was declared, but ${fact}`);
}

/** Call this for a file in any other format, in which these declarations would have no effect. */
export function checkNotJepsen(form: HistoryForm, file: string): void {
  for (const name of ['keys', 'order', 'arguments', 'clients'] as const) {
    const value = form[name];
    if (value !== undefined) throw contradiction(name, value, `${file} has no Jepsen events`);
  }
}

/** The values of `--form` and `--field` that declare a form. */
export function formFlags({ fields = {}, ...choices }: HistoryForm): {
  readonly form: string;
  readonly field: string;
} {
  const list = (settings: object): string =>
    Object.entries(settings)
      .map(([name, value]) => `${name}=${value}`)
      .join(',');
  return { form: list(choices), field: list(fields) };
}

/** The inverse of `formFlags`. Each flag may be repeated. */
export function parseForm(form: readonly string[], field: readonly string[]): HistoryForm {
  const fields = field.length === 0 ? {} : { fields: parseSettings(field, '--field') };
  const parsed: HistoryForm = { ...parseSettings(form, '--form'), ...fields };
  checkForm(parsed);
  return parsed;
}

function parseSettings(lists: readonly string[], flag: string): Record<string, string> {
  const settings = new Map<string, string>();
  for (const setting of lists.flatMap((list) => list.split(/,(?=\w+=)/))) {
    const [, name, value] = /^(\w+)=(.+)$/s.exec(setting) ?? [];
    if (name === undefined || value === undefined)
      throw new HistoryError(`${flag} ${setting}: expected NAME=VALUE`);
    if (settings.has(name)) throw new HistoryError(`${flag} gives ${name} two values`);
    settings.set(name, value);
  }
  return Object.fromEntries(settings);
}
