/**
 * The settings that the replicas of a global table share: capacity, table class, time to live and
 * global indexes. A local change is detected by comparing the table with the agreed settings, so
 * operations need not report what they changed. Conflicts are resolved in
 * src/api/global/settingStamps.ts.
 */
import type { Context } from '../context.ts';
import { writtenIndexes } from '../indexes/indexing.ts';
import { beginning } from '../indexes/indexWork.ts';
import type { Index, Settings, SettingValues, Table } from '../table/table.ts';
import { isGlobal, selfOf, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { merged, stamped } from './settingStamps.ts';
import type { Changed } from './settingStamps.ts';

type Paid = Pick<Index, 'throughput' | 'onDemand' | 'warm'>;
type Making = Pick<Context, 'newId' | 'nowMs'>;

const indexMark = 'index ';
/** The prefix of the names of an index's settings. */
export const ofIndex = (name: string): string => `${name}/`;

export const given = (values: Record<string, string | number | undefined>): SettingValues =>
  Object.fromEntries(
    Object.entries(values).filter(([, value]) => value !== undefined),
  ) as SettingValues;

const paidValues = ({ throughput, onDemand, warm }: Paid, of = ''): SettingValues =>
  given({
    [`${of}read`]: throughput?.read,
    [`${of}write`]: throughput?.write,
    [`${of}maxRead`]: onDemand?.read,
    [`${of}maxWrite`]: onDemand?.write,
    [`${of}warmRead`]: warm?.read,
    [`${of}warmWrite`]: warm?.write,
  });

function definitionOf({
  name,
  partition,
  sort,
  more,
  projection,
  included,
  vector,
}: Index): string {
  return JSON.stringify({ name, partition, sort, more, projection, included, vector });
}

export function valuesOf(table: Table): SettingValues {
  const indexes = writtenIndexes(table).flatMap((index): [string, string | number][] => [
    [indexMark + index.name, definitionOf(index)],
    ...Object.entries(paidValues(index, ofIndex(index.name))),
  ]);
  return {
    ...paidValues(table),
    ...given({ class: table.tableClass, timeToLive: table.timeToLive?.attribute }),
    ...Object.fromEntries(indexes),
  };
}

function withPaid<T extends Paid>(before: T, values: SettingValues, of = ''): T {
  const { throughput, onDemand: _, warm: __, ...rest } = before;
  const [read, write, maxRead, maxWrite, warmRead, warmWrite] = [
    'read',
    'write',
    'maxRead',
    'maxWrite',
    'warmRead',
    'warmWrite',
  ].map((name) => values[of + name] as number | undefined);
  const isLimited = (maxRead ?? maxWrite) !== undefined;
  return {
    ...rest,
    ...(write !== undefined && { throughput: { ...throughput, read, write } }),
    ...(isLimited && { onDemand: { read: maxRead ?? -1, write: maxWrite ?? -1 } }),
    ...(warmRead !== undefined && { warm: { read: warmRead, write: warmWrite } }),
  } as T;
}

/**
 * Gives an index the billing mode of its table. One region may have changed the mode while another
 * created the index.
 */
function valuesFor({ name, vector }: Index, values: SettingValues): SettingValues {
  const [read, write] = [`${ofIndex(name)}read`, `${ofIndex(name)}write`];
  if (values['write'] === undefined || vector !== undefined)
    return given({ ...values, [write]: undefined });
  return given({ [read]: values['read'], [write]: values['write'], ...values });
}

/**
 * Creates and deletes indexes to match the settings, as if a client had requested it here: see
 * src/api/indexes/indexWork.ts.
 */
function withIndexes(table: Table, values: SettingValues, { newId, nowMs }: Making): Table {
  const since = (table.version ?? 0) + 1;
  const had = writtenIndexes(table).map(definitionOf);
  const made = Object.entries(values)
    .filter(([name, definition]) => name.startsWith(indexMark) && !had.includes(String(definition)))
    .map(([, definition]): Index => {
      const index = JSON.parse(String(definition)) as Index;
      return { ...index, id: newId(), since, work: beginning('made', nowMs()) };
    });
  const global = [...made, ...(table.global ?? [])].map((index): Index => {
    if (index.work?.phase === 'gone') return index;
    const isKept = values[indexMark + index.name] === definitionOf(index);
    if (isKept) return withPaid(index, valuesFor(index, values), ofIndex(index.name));
    return { ...index, work: beginning('gone', nowMs()) };
  });
  if (global.length === 0) return table;
  return { ...table, global, ...(made.length > 0 && { version: since }) };
}

/** Returns the table with the agreed settings of its replication record applied. */
export function settled(table: Replica, making: Making): Replica {
  const { kind, settings } = table.replication;
  const { region, isWitness } = selfOf(table);
  if (kind === 'legacy' || isWitness === true) return table;
  const values = { ...settings.values, ...settings.overrides[region] };
  const { tableClass: _, timeToLive, ...rest } = withPaid(table, values);
  const { class: tableClass, timeToLive: attribute } = values;
  const after: Table = {
    ...rest,
    ...(typeof tableClass === 'string' && { tableClass }),
    ...(typeof attribute === 'string' && { timeToLive: { lookedMs: 0, ...timeToLive, attribute } }),
  };
  return { ...withIndexes(after, values, making), replication: table.replication };
}

/** Records a change to the settings as made in this region. */
export function withSettings(table: Replica, changed: Changed, nowMs: number): Replica {
  const now = { time: nowMs, region: selfOf(table).region };
  return withReplication(table, { settings: stamped(table.replication.settings, changed, now) });
}

/**
 * Records the changes that clients have made to the local table. They apply to all regions, and
 * clear this region's overrides of the same settings.
 */
export function withOwnChanges(table: Replica, making: Making): Replica {
  const [is, was] = [valuesOf(table), valuesOf(settled(table, making))];
  const names = Object.keys({ ...is, ...was }).filter((name) => is[name] !== was[name]);
  if (names.length === 0) return table;
  const { values, overrides } = table.replication.settings;
  const { region } = selfOf(table);
  const each = (of: SettingValues) => Object.fromEntries(names.map((name) => [name, of[name]]));
  const changed = {
    values: given({ ...values, ...each(is) }),
    overrides: { ...overrides, [region]: given({ ...overrides[region], ...each({}) }) },
  };
  return withSettings(table, changed, making.nowMs());
}

/**
 * For operations that change settings. A heartbeat would also detect the change, but might
 * timestamp it days later.
 */
export const withChangesStamped = (table: Table, making: Making): Table =>
  isGlobal(table) ? withOwnChanges(table, making) : table;

export function withToldSettings(before: Replica, told: Settings, making: Making): Replica {
  const table = withOwnChanges(before, making);
  const own = table.replication.settings;
  const settings = merged(own, told);
  return settings === own ? table : settled(withReplication(table, { settings }), making);
}
