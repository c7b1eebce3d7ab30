/**
 * Infers a built-in model from a history's operations when the user names none. The lines were then
 * read without a model, so the model's requirements on them are checked here, with the same error
 * messages as in the reader.
 */
import { OK, operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { HistoryFileError } from '../file/lineReader.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../operation.ts';
import { kvModel, missingAs, registerModel } from './kv.ts';
import { withBigInts } from './seenByModel.ts';

/** If several of these models support all operations, the first one is chosen. */
const likely = ['mutex', 'queue', 'stack', 'etcd'];

/** These models share operation names, so the results of reads must tell them apart. */
const shared = ['set', 'counter', 'bank'];

export async function fittingModel(
  columns: Columns,
  file: string,
  isBegun = false,
): Promise<Model> {
  const model = storeOf(columns, isBegun) ?? (await modelOf(columns));
  if (model === undefined) throw new HistoryError(`${file}: ${await noModel(columns.names)}`);
  refuseAbsent(columns, model, file);
  if (model.refuses !== undefined) await refuseMisfits(columns, model, file);
  return model;
}

/**
 * Tries the key-value and register models, which fit most histories, without loading any other
 * model.
 */
function storeOf(columns: Columns, isBegun: boolean): Model | undefined {
  const { names, suggested } = columns;
  if (suggested?.model !== undefined) return undefined;
  const init = suggested?.init;
  const models = [kvModel(init, missingAs(columns, init)), registerModel(init)];
  const found = models.find(({ operations }) => names.every((name) => operations.includes(name)));
  if (found === undefined || !names.includes('read')) return found;
  const isCounter = !isBegun && init === undefined && isUntouched(columns);
  return showsOthers(columns) || isCounter ? undefined : found;
}

/**
 * Returns true if the history has only reads, and they all return 0. Without an initial value, that
 * indicates a counter.
 */
function isUntouched(columns: Columns): boolean {
  const seen = readsOf(columns);
  return columns.names.length === 1 && seen.length > 0 && seen.every((each) => each === 0);
}

/**
 * Other data types have `read` and `write` too. Returns true if reads return lists or maps although
 * none were written, which rules out a register.
 */
function showsOthers(columns: Columns): boolean {
  const { count, op, names, value, table } = columns;
  const isStructure = (each: unknown): boolean => typeof each === 'object' && each !== null;
  if (!readsOf(columns).some(isStructure)) return false;
  const write = names.indexOf('write');
  for (let row = 0; row < count; row += 1) {
    if (op[row] === write && isStructure(withBigInts(table.value(value[row] as number))))
      return false;
  }
  return true;
}

async function modelOf(columns: Columns): Promise<Model | undefined> {
  const { names, suggested } = columns;
  const { modelNamed } = await import('./models.ts');
  if (names.every((name) => name === 'txn')) {
    const { transactionModel } = await import('./transactionModel.ts');
    return transactionModel;
  }
  if (suggested?.model !== undefined) return modelNamed(suggested.model);
  const has = (name: string): boolean => {
    const model = modelNamed(name);
    return names.every((op) => model?.operations.includes(op) === true);
  };
  if (counts(columns) && has('numbers')) return modelNamed('numbers');
  const found = likely.find(has);
  if (found !== undefined) return modelNamed(found);
  const seen = readsOf(columns);
  if (names.includes('write') && !seen.some(isOfRows)) return undefined;
  const able = shared.filter(has);
  if (able.length === 1) return modelNamed(able[0] as string);
  return shownBy(seen[0]).filter(has).map(modelNamed)[0];
}

/**
 * Returns true if the history is of a numeric store and not a counter. A counter starts at 0, so it
 * never reads as null, and it is never assigned or deleted.
 */
function counts({ names, op, status, result, count }: Columns): boolean {
  if (!names.includes('increment') && !names.includes('decrement')) return false;
  if (['put', 'write', 'delete'].some((name) => names.includes(name))) return true;
  const isRead = names.map((name) => name === 'get' || name === 'read');
  for (let row = 0; row < count; row += 1) {
    if (isRead[op[row] as number] === true && status[row] === OK && result[row] === 0) return true;
  }
  return false;
}

/**
 * Returns true if a read looks like a list of all written elements. A pair could instead be one
 * value with its version.
 */
const isOfRows = (seen: unknown): boolean => Array.isArray(seen) && seen.length !== 2;

/** Returns the models that could have produced this result of a read. */
function shownBy(seen: unknown): readonly string[] {
  if (seen === undefined) return ['set', 'bank'];
  if (typeof seen === 'number') return ['counter'];
  return Array.isArray(seen) ? ['set'] : ['bank'];
}

/** Returns the non-null results of all successful `read` operations. */
function readsOf({ count, op, names, result, status, table }: Columns): unknown[] {
  const read = names.indexOf('read');
  const seen: unknown[] = [];
  for (let row = 0; row < count; row += 1) {
    const isSeen = op[row] === read && status[row] === OK && result[row] !== 0;
    if (isSeen) seen.push(withBigInts(table.value(result[row] as number)));
  }
  return seen;
}

async function noModel(names: readonly string[]): Promise<string> {
  const { isOfLogs: isLogWorkload, logsRefused: logWorkloadError } = await import('./logWorkload.ts');
  if (isLogWorkload(names)) return logWorkloadError;
  const { modelNamed, modelNames } = await import('./models.ts');
  const next = 'pass a file that exports a model: --model ./model.ts';
  const knows = (name: string, op: string): boolean =>
    modelNamed(name)?.operations.includes(op) === true;
  if (names.every((op) => knows('register', op))) {
    const rows = 'or use --model set if each write adds an element';
    return `reads return lists or maps, but single values are written: ${next}, ${rows}`;
  }
  const known = modelNames.filter((name) => names.some((op) => knows(name, op)));
  const near = known.length === 0 ? '' : ` (${known.join(', ')} support some of them)`;
  return `no model has all the operations ${names.join(', ')}${near}: ${next}`;
}

function refuseAbsent({ absent, names }: Columns, model: Model, file: string): void {
  for (const op of names) {
    for (const field of model.requires?.(op) ?? []) {
      const at = absent?.get(`${op} ${field}`);
      if (at === undefined) continue;
      throw new HistoryFileError(file, at, `field "${field}": expected with ${op}, found nothing`);
    }
  }
}

async function refuseMisfits(columns: Columns, model: Model, file: string): Promise<void> {
  const { seenByModel: toModelOperation } = await import('./seenByModel.ts');
  for (let row = 0; row < columns.count; row += 1) {
    const refused = model.refuses?.(toModelOperation(operationAt(columns, row)));
    if (refused === undefined) continue;
    throw new HistoryFileError(file, columns.line?.[row] ?? 0, refused);
  }
}
