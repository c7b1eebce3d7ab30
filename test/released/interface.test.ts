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

describe.each(['8fc4b4c', '8e5fea97', 'a6af2f88', 'e0f6f556'])('release %s', (release) => {
  const releasedInterface = JSON.parse(
    readFileSync(join(import.meta.dirname, `interface-${release}.json`), 'utf8'),
  ) as Partial<Interface>;

  it.each(Object.keys(releasedInterface) as (keyof Interface)[])(
    'has lost none of its %s',
    (section) => {
      const missing = Object.entries(releasedInterface[section]!).flatMap(([name, entries]) => {
        const currentEntries = currentInterface[section][name];
        if (currentEntries === undefined) return [name];
        // A config is an input, so a key that was required may become optional.
        const isKept = (entry: string): boolean =>
          currentEntries.includes(entry) ||
          (section === 'configs' && currentEntries.includes(entry.replace(': ', '?: ')));
        const lostEntries = entries.filter((entry) => !isKept(entry));
        return lostEntries.map((entry) => `${name}: ${entry}`);
      });
      expect(missing).toEqual([]);
    },
  );
});
