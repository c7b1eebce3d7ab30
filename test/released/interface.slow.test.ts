/** Everything that a program or script written against a released version can use still exists. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { describeInterface } from './interface.ts';
import type { Interface } from './interface.ts';

let currentInterface: Interface;
beforeAll(async () => {
  currentInterface = await describeInterface(join(import.meta.dirname, '../..'));
}, 120_000);

/** A config is an input, so a key may become optional, and take further types. */
function acceptsMore(current: string, released: string): boolean {
  const [currentPath, currentTypes = ''] = current.split(': ');
  const [path, types = ''] = released.split(': ');
  return (
    [path, `${path}?`].includes(currentPath) &&
    types.split('|').every((type) => currentTypes.split('|').includes(type))
  );
}

describe.each(['8fc4b4c', '8e5fea97', 'a6af2f88', 'e0f6f556', '3d5b59af', '56a2622f'])(
  'release %s',
  (release) => {
    const releasedInterface = JSON.parse(
      readFileSync(join(import.meta.dirname, `interface-${release}.json`), 'utf8'),
    ) as Partial<Interface>;

    it.each(Object.keys(releasedInterface) as (keyof Interface)[])(
      'has lost none of its %s',
      (section) => {
        const missing = Object.entries(releasedInterface[section]!).flatMap(([name, entries]) => {
          const currentEntries = currentInterface[section][name];
          if (currentEntries === undefined) return [name];
          const isKept = (entry: string): boolean =>
            currentEntries.includes(entry) ||
            (section === 'configs' && currentEntries.some((each) => acceptsMore(each, entry)));
          const lostEntries = entries.filter((entry) => !isKept(entry));
          return lostEntries.map((entry) => `${name}: ${entry}`);
        });
        expect(missing).toEqual([]);
      },
    );
  },
);
