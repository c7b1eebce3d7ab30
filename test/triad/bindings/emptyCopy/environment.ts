/** The log, the healer and the faults around one group's replica on one disk. */
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import type { History, Records } from '../../../../src/protocol/emptyCopy.ts';

type RecordKind = 'name' | 'coveringName' | 'entries' | 'state' | 'end';

/** The variables of the spec, and its constant. */
export interface World {
  readonly replica: 'none' | 'empty' | 'copy' | 'filled' | 'member';
  readonly records: readonly RecordKind[];
  readonly history: History;
  readonly listed: boolean;
  readonly stalled: boolean;
  readonly forgotten: boolean;
  readonly eager: boolean;
  readonly starts: number;
  readonly recordMax: number;
}

export const init = (constants: Readonly<Record<string, TlaValue>>): World => ({
  replica: 'none',
  records: [],
  history: 'blank',
  listed: true,
  stalled: false,
  forgotten: false,
  eager: false,
  starts: 0,
  recordMax: constants.RecordMax as number,
});

export const summarize = ({ records }: World): Records => ({
  count: records.length,
  startsWithName: records[0] === 'name' || records[0] === 'coveringName',
  copiedCount: records.filter((record) => record === 'entries').length,
  showsDamage: records.includes('coveringName'),
});

function write(world: World, replica: World['replica'], record: RecordKind): World | undefined {
  if (world.records.length >= world.recordMax) return undefined;
  return { ...world, replica, records: [...world.records, record], history: 'used' };
}

export function create(world: World, replica: 'empty' | 'copy' | 'member'): World | undefined {
  if (replica === 'empty') return { ...world, replica };
  if (replica === 'copy') return write(world, replica, 'name');
  return write({ ...world, starts: world.starts + 1 }, replica, 'state');
}

export const canHear = (world: World, isListed: boolean): boolean =>
  world.replica === 'empty' && (isListed || !world.listed);

export function restart(world: World, history: History): World {
  if (history === 'named') return { ...world, history, replica: 'empty' };
  if (world.replica !== 'empty') return { ...world, history };
  return { ...world, history, replica: world.records.at(-1) === 'state' ? 'copy' : 'none' };
}

export const start = (world: World): World | undefined =>
  world.history === 'blank' && !world.forgotten ? create(world, 'member') : undefined;

export const buildEagerly = (world: World): World | undefined =>
  world.replica === 'none' ? create({ ...world, eager: true }, 'copy') : undefined;

export const fill = (world: World): World | undefined =>
  world.replica === 'copy' ? write(world, 'filled', 'entries') : undefined;

export const stall = (world: World): World | undefined =>
  world.stalled ? undefined : { ...world, stalled: true };

export const replace = (world: World): World | undefined =>
  world.listed ? { ...world, listed: false } : undefined;

export function retire(world: World): World | undefined {
  if (world.replica === 'none') return undefined;
  return world.replica === 'empty' ? { ...world, replica: 'none' } : write(world, 'none', 'end');
}

export function truncate(world: World, { count }: { readonly count: number }): World | undefined {
  if (count > world.records.length) return undefined;
  const image = world.replica === 'none' ? 'end' : 'state';
  return { ...world, records: [...world.records.slice(count), image] };
}

export const rebuildDamaged = (world: World): World | undefined =>
  world.replica === 'member' ? { ...world, replica: 'copy', records: ['coveringName'] } : undefined;

export const forget = (world: World): World | undefined =>
  world.records.length > 0
    ? { ...world, replica: 'none', records: [], history: 'blank', forgotten: true }
    : undefined;
