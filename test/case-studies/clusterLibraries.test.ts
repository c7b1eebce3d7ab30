/** The builds and searches take minutes, so they run only with BISIM_LONG=1. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isLong } from '../tier.ts';
import { clusterLibraryChecks } from './clusterLibraries.ts';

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

  for (const check of clusterLibraryChecks)
    it.skipIf(!isLong || check.skipReason?.() !== undefined)(
      `${check.name} ${check.expectation}`,
      async () => expect(await check.run(1)).toBeUndefined(),
      1_800_000,
    );
});
