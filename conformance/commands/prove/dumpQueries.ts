import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Translation } from '../../smt/translation.ts';

const earlierQuery = /^\d{4,}-(definedness|initiation|consecution|implication)-[\w-]*\.smt2$/;

/** Writes one standalone file for each query. An obligation holds if all its files are `unsat`. */
export function dumpQueries(folder: string, { obligations }: Translation): void {
  for (const name of readdirSync(folder)) if (earlierQuery.test(name)) rmSync(join(folder, name));
  const queries = obligations.flatMap(({ id, queries }) => queries.map((query) => ({ id, query })));
  for (const [index, { id, query }] of queries.entries()) {
    const name = `${String(index + 1).padStart(4, '0')}-${id.replaceAll(/\W+/g, '-').slice(0, 100)}`;
    writeFileSync(
      join(folder, `${name}.smt2`),
      `(set-logic ALL)\n${query.script()}\n(check-sat)\n`,
    );
  }
}
