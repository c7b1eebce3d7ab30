/** Tests when groups may split. test/triad/api/splits.slow.test.ts tests the splits themselves. */
import { expect, it } from 'vitest';
import { splitBlocker } from '../../../../../src/services/control/splits/splitter.ts';
import { lastRelease } from '../../../../../src/services/region/releases.ts';

const upNode = { node: 'n1', mode: 'up', version: lastRelease.version } as const;

it('splits groups while the nodes that respond are up', () => {
  expect(splitBlocker([upNode, undefined, { ...upNode, node: 'n2' }])).toBeUndefined();
});

it('splits no group while a node is older than the last release', () => {
  const older = { ...upNode, node: 'n2', version: '0.5.0' };
  expect(splitBlocker([upNode, older])).toContain('n2 runs version 0.5.0, which is older than');
});

it('splits no group while a node has a damaged log', () => {
  const damaged = { ...upNode, node: 'n3', mode: 'quarantined' } as const;
  expect(splitBlocker([upNode, damaged])).toContain('the log of n3 is damaged');
});
