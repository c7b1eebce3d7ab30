/**
 * What the replicas of a global table have in common beside their items: capacity, class, time to live and global
 * indexes. A change in any region is found by comparing its table with what was agreed, so no operation has to
 * tell what it has changed. Which change stands: see settingStamps.ts.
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
/** Before the names of an index's own settings. */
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

/** One region may have changed the billing mode while another one made the index: it is paid as its table is. */
function valuesFor({ name, vector }: Index, values: SettingValues): SettingValues {
  const [read, write] = [`${ofIndex(name)}read`, `${ofIndex(name)}write`];
  if (values['write'] === undefined || vector !== undefined)
    return given({ ...values, [write]: undefined });
  return given({ [read]: values['read'], [write]: values['write'], ...values });
}

/** They come and go as if a client had asked for it here: see indexWork.ts. */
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

/** The table as the settings in its record have it. */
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

/** As a change in this region. */
export function withSettings(table: Replica, changed: Changed, nowMs: number): Replica {
  const now = { time: nowMs, region: selfOf(table).region };
  return withReplication(table, { settings: stamped(table.replication.settings, changed, now) });
}

/** What a client has changed here is for all regions, and ends this one's override of it. */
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

/** For operations that change settings: a greeting would find the change too, but maybe days later. */
export const withChangesStamped = (table: Table, making: Making): Table =>
  isGlobal(table) ? withOwnChanges(table, making) : table;

export function withToldSettings(before: Replica, told: Settings, making: Making): Replica {
  const table = withOwnChanges(before, making);
  const own = table.replication.settings;
  const settings = merged(own, told);
  return settings === own ? table : settled(withReplication(table, { settings }), making);
}
