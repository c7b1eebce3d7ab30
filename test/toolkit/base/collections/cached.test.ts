import { expect, it } from 'vitest';
import { cached } from '../../../../conformance/base/collections/cached.ts';

it('computes a value again only after newer keys have displaced it', () => {
  const computed: string[] = [];
  const lookUp = cached((key: string) => computed.push(key), 2);
  expect(['a', 'b', 'a', 'c', 'b', 'a'].map(lookUp)).toEqual([1, 2, 1, 3, 2, 4]);
});
