/**
 * Messages, the files that `init` writes and installed instructions for agents cite the manual by
 * path, and outlive an upgrade. `citedPages.json` has every such path of every release:
 *
 *     git grep -ohE 'docs/[A-Za-z/.-]*\.md(#[a-z0-9-]+)?' RELEASE -- conformance src docs/triad/operating
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { anchorsOf } from '../repository/rules/links.ts';

const read = (path: string): string =>
  readFileSync(join(import.meta.dirname, '../..', path), 'utf8');

const cited = JSON.parse(read('test/released/citedPages.json')) as string[];

it.each(cited)('keeps %s, which a release cites', (link) => {
  const [path, anchor] = link.split('#');
  expect(anchorsOf(read(path!))).toContainEqual(anchor ?? expect.any(String));
});
