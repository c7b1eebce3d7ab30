import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Translation } from '../../smt/translation.ts';

/** Writes one standalone file for each query. An obligation holds if all its files are `unsat`. */
export function dumpQueries(folder: string, { obligations }: Translation): void {
  const queries = obligations.flatMap(({ id, queries }) => queries.map((query) => ({ id, query })));
  for (const [index, { id, query }] of queries.entries()) {
    const name = `${String(index + 1).padStart(4, '0')}-${id.replaceAll(/\W+/g, '-').slice(0, 100)}`;
    writeFileSync(
      join(folder, `${name}.smt2`),
      `(set-logic ALL)\n${query.script()}\n(check-sat)\n`,
    );
  }
}
