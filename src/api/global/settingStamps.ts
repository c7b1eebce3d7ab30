/**
 * Resolves conflicting changes to the settings of a global table, using a timestamp per setting.
 *
 * Invariants:
 * - The last change to each setting wins, and does not affect other settings.
 * - Values that make sense only together count as one setting.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Settings, SettingStamp, SettingValues } from '../table/table.ts';

/**
 * Maps a value's name to its setting. The units and limits of a table or index form one setting,
 * because together they determine the billing mode.
 */
const settingOf = (name: string): string =>
  name
    .replace(/(^|\/)(read|write|maxRead|maxWrite)$/, '$1capacity')
    .replace(/(^|\/)warm(Read|Write)$/, '$1warm');

const overridesIn = (region: string): string => `overrides ${region}`;

const stampOf = ({ stamps, time, region }: Settings, setting: string): SettingStamp =>
  stamps?.[setting] ?? { time, region };

const isLater = (a: SettingStamp, b: SettingStamp): boolean =>
  a.time > b.time || (a.time === b.time && a.region > b.region);

function differing<T>(a: Readonly<Record<string, T>>, b: typeof a): readonly string[] {
  return Object.keys({ ...a, ...b }).filter((name) => !isDeepStrictEqual(a[name], b[name]));
}

export type Changed = Partial<Pick<Settings, 'values' | 'overrides'>>;

/**
 * Applies and timestamps a local change. It is ordered after every change that this region has
 * seen, regardless of clock skew.
 */
export function stamped(before: Settings, changed: Changed, now: SettingStamp): Settings {
  const after = { ...before, ...changed };
  const stamps = { ...before.stamps };
  const settings = [
    ...differing(before.values, after.values).map(settingOf),
    ...differing(before.overrides, after.overrides).map(overridesIn),
  ];
  for (const setting of settings)
    stamps[setting] = { ...now, time: Math.max(now.time, stampOf(before, setting).time + 1) };
  return { ...after, stamps };
}

/** Merges received settings into the local ones. Returns `own` itself if nothing is newer. */
export function merged(own: Settings, told: Settings): Settings {
  const isTold = (setting: string): boolean =>
    isLater(stampOf(told, setting), stampOf(own, setting));
  function later<T>(
    partOf: (settings: Settings) => Readonly<Record<string, T>>,
    settingFor: (name: string) => string,
  ): Record<string, T> {
    return Object.fromEntries([
      ...Object.entries(partOf(own)).filter(([name]) => !isTold(settingFor(name))),
      ...Object.entries(partOf(told)).filter(([name]) => isTold(settingFor(name))),
    ]);
  }
  if (!isLater(told, own) && !Object.keys(told.stamps ?? {}).some(isTold)) return own;
  const { time, region } = isLater(told, own) ? told : own;
  return {
    time,
    region,
    stamps: later(({ stamps = {} }) => stamps, String),
    values: later<SettingValues[string]>(({ values }) => values, settingOf),
    overrides: later(({ overrides }) => overrides, overridesIn),
  };
}
