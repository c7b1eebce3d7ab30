import { useMemo, useState } from 'preact/hooks';
import { attempt } from '../../base/errors/attempt.ts';

function read(key: string): object {
  return attempt(() => ({ ...(JSON.parse(localStorage.getItem(key) ?? '{}') as object) })) ?? {};
}

/** Settings that persist in the browser. The setter takes the fields to change. */
export function useStored<T extends object>(
  name: string,
  defaults: T,
): [T, (change: Partial<T>) => void] {
  const key = `bisim:${name}`;
  const stored = useMemo(() => read(key), [key]);
  const [edited, setEdited] = useState<Readonly<Record<string, object>>>({});
  const current = edited[key] ?? stored;
  const update = (change: Partial<T>): void => {
    const next = { ...current, ...change };
    setEdited({ ...edited, [key]: next });
    // If storage is blocked or full, the settings last only until the page closes.
    attempt(() => localStorage.setItem(key, JSON.stringify(next)));
  };
  return [{ ...defaults, ...current }, update];
}
