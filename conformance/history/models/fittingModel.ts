/**
 * The model of a history for which none was named: the operations say it. Lines were read without a
 * model then, so what the model asks of them is checked here, with the same words.
 */
import { OK, operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { HistoryFileError } from '../file/lineReader.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../operation.ts';
import { kvModel, missingAs, registerModel } from './kv.ts';
import { withBigInts } from './seenByModel.ts';

/** In this order: of two that have all operations the first is meant. */
const likely = ['mutex', 'queue', 'stack', 'etcd'];

/** Some of their operations are of the same name. */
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

/** Most histories are of these two, which need no other model to be loaded. */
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

/** Whoever reads 0 and nothing else, while nobody writes or tells the first value, reads a counter. */
function isUntouched(columns: Columns): boolean {
  const seen = readsOf(columns);
  return columns.names.length === 1 && seen.length > 0 && seen.every((each) => each === 0);
}

/** Other objects have `read` too, and `write`: then reads show lists or maps that nobody wrote. */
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

/** Counters begin at 0, and nobody sets them: others are numbers in a store. */
function counts({ names, op, status, result, count }: Columns): boolean {
  if (!names.includes('increment') && !names.includes('decrement')) return false;
  if (['put', 'write', 'delete'].some((name) => names.includes(name))) return true;
  const isRead = names.map((name) => name === 'get' || name === 'read');
  for (let row = 0; row < count; row += 1) {
    if (isRead[op[row] as number] === true && status[row] === OK && result[row] === 0) return true;
  }
  return false;
}

/** All rows that were written; two values may as well be one with its version. */
const isOfRows = (seen: unknown): boolean => Array.isArray(seen) && seen.length !== 2;

/** Sets, counters and banks are told apart by what reads show. */
function shownBy(seen: unknown): readonly string[] {
  if (seen === undefined) return ['set', 'bank'];
  if (typeof seen === 'number') return ['counter'];
  return Array.isArray(seen) ? ['set'] : ['bank'];
}

/** What reads saw; sets and counters have the same operations otherwise. */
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
  const { isOfLogs, logsRefused } = await import('./logWorkload.ts');
  if (isOfLogs(names)) return logsRefused;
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
  const { seenByModel } = await import('./seenByModel.ts');
  for (let row = 0; row < columns.count; row += 1) {
    const refused = model.refuses?.(seenByModel(operationAt(columns, row)));
    if (refused === undefined) continue;
    throw new HistoryFileError(file, columns.line?.[row] ?? 0, refused);
  }
}
