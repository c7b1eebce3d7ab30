/** Everything that a program or script written against a released version can use still exists. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { describeInterface } from './interface.ts';
import type { Interface } from './interface.ts';

let current: Interface;
beforeAll(async () => {
  current = await describeInterface(join(import.meta.dirname, '../..'));
}, 120_000);

describe.each(['8fc4b4c', '8e5fea97'])('release %s', (release) => {
  const released = JSON.parse(
    readFileSync(join(import.meta.dirname, `interface-${release}.json`), 'utf8'),
  ) as Partial<Interface>;

  it.each(Object.keys(released) as (keyof Interface)[])('has lost none of its %s', (part) => {
    const missing = Object.entries(released[part]!).flatMap(([name, entries]) => {
      const now = current[part][name];
      if (now === undefined) return [name];
      const lost = entries.filter((entry) => !now.includes(entry));
      return lost.map((entry) => `${name}: ${entry}`);
    });
    expect(missing).toEqual([]);
  });
});
