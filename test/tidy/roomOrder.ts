/**
 * Checks the layering of the toolkit's and the services' subdirectories, which are listed lowest
 * first. A directory may import only from lower layers, so that it can be understood without the
 * code built on it.
 */
import type { FileSet, Violation } from './fileSet.ts';
import { importsOf, isCode } from './fileSet.ts';

const orders: Readonly<Record<string, readonly (readonly string[])[]>> = {
  'conformance/': [
    ['value', 'sources', 'runtime'],
    ['viewer'],
    ['history'],
    ['graph', 'binding', 'tlc'],
    ['recording', 'report', 'spec'],
    ['engine'],
    ['system'],
    ['model', 'smt'],
    ['check'],
    ['types', 'validate'],
    ['linearize', 'prove', 'replay'],
    ['combinations', 'coverage', 'mutate', 'vitest'],
    ['harness'],
    ['verify'],
    ['explore'],
    ['commands'],
  ],
  'conformance/explore/': [['model', 'page'], ['code', 'offline', 'results'], ['server']],
  'src/services/': [
    ['region'],
    ['admission', 'availability'],
    ['requests', 'replica'],
    ['global'],
    ['transactions'],
    ['node', 'metadata', 'router'],
    ['backup', 'kinesis', 'scrub'],
    ['control'],
    ['local', 'deployment'],
    ['gameday'],
  ],
};

/**
 * Files outside the subdirectories, such as entry points and `config.ts`, are exempt: they may
 * import, and be imported by, any layer.
 */
export function roomsFollowTheirOrder(files: FileSet): Violation[] {
  return Object.entries(orders).flatMap(([folder, order]) =>
    [...files]
      .filter(([path]) => path.startsWith(folder) && isCode(path))
      .flatMap(([path, text]) => upward(folder, order, path, text)),
  );
}

function upward(
  folder: string,
  order: readonly (readonly string[])[],
  path: string,
  text: string,
): Violation[] {
  const room = roomBelow(folder, path);
  if (room === undefined) return [];
  const level = order.findIndex((rooms) => rooms.includes(room));
  if (level < 0) return [{ path, message: `the directory ${room} is in no layer` }];
  const above = importsOf(path, text).flatMap(({ target, relative }) => {
    const other = relative ? roomBelow(folder, target) : undefined;
    if (other === undefined || other === room) return [];
    return order.slice(0, level).some((rooms) => rooms.includes(other)) ? [] : [target];
  });
  return above.map((target) => ({ path, message: `${room} may not import ${target}, which is not in a lower layer` }));
}

function roomBelow(folder: string, path: string): string | undefined {
  if (!path.startsWith(folder)) return undefined;
  const [room, rest] = path.slice(folder.length).split('/');
  return rest === undefined ? undefined : room;
}
