/** A release's `declarations.tar.gz` has the `package.json` and the `.d.ts` files of its package. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type ts from 'typescript';
import { beforeAll, expect, expectTypeOf, it } from 'vitest';
import type { defineRunningBinding, RunningBinding } from '../../conformance/index.ts';
import { loadDeclarations, lostDeclarations } from './declaredTypes.ts';
import { installation, repository, unpack } from './unpack.ts';

const releases = ['a6af2f88', 'e0f6f556', '3d5b59af', '56a2622f'];
const folder = installation();
const [before, after] = [join(folder, 'before.d.ts'), join(folder, 'after.d.ts')];

/** The declaration file of each entry point. */
function entriesOf(root: string): Map<string, string> {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, { types?: string }>;
  };
  return new Map(
    Object.entries(exports).flatMap(([name, { types }]) =>
      types ? [[name, join(root, types)]] : [],
    ),
  );
}

let program: ts.Program;
beforeAll(() => {
  for (const release of releases) unpack(`${release}/declarations.tar.gz`, join(folder, release));
  writeFileSync(
    before,
    `export function run(o: { a?: 1; b?: 1; mode: 'x' | 'y' }): Promise<{ c: 1; d: 1 }[]>;
     export type Gone = 1;`,
  );
  writeFileSync(
    after,
    `export function run(o: { b: 1; mode: 'x' | 'z'; e?: 1 }): Promise<{ d: number }[]>;`,
  );
  const roots = [repository, ...releases.map((release) => join(folder, release))];
  program = loadDeclarations([
    before,
    after,
    ...roots.flatMap((root) => [...entriesOf(root).values()]),
  ]);
});

it.each(releases)('keeps every field, overload and alternative of the types of %s', (release) => {
  const lost = [...entriesOf(join(folder, release))].flatMap(([name, file]) =>
    lostDeclarations(program, file, entriesOf(repository).get(name)!),
  );
  expect(lost).toEqual([]);
});

it('reports each kind of loss, but no addition', () => {
  expect(lostDeclarations(program, before, after)).toEqual([
    'run(0).a',
    'run(0).b: undefined',
    'run(0).mode: "y"',
    'run()<><>.c',
    'Gone',
  ]);
});

// The type checker judges this test, in `npm run lint`.
it('gives a binding with a spec as the parameter of defineRunningBinding<S>', () => {
  expectTypeOf<Parameters<typeof defineRunningBinding<number>>>().toEqualTypeOf<
    [RunningBinding<number>]
  >();
});
