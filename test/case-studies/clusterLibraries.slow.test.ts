/** The builds and searches take minutes, so `npm run case-studies` has them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

const read = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8');

describe('the clusters in Go, Rust and Java', () => {
  it.each(['omnipaxos', 'foca', 'raft-rs'])(
    'lock %s without naming a private registry',
    (folder) => {
      expect(new Set(read(`${folder}/Cargo.lock`).match(/^source = .*/gm))).toEqual(
        new Set(['source = "registry+https://github.com/rust-lang/crates.io-index"']),
      );
    },
  );
});
