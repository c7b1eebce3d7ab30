/**
 * Tests of the printed report and the exit code of a scrub, which compares a group's replicas with
 * a copy rebuilt from the archive. The state `alike` means equal to the other live replicas only.
 */
import { describe, expect, it } from 'vitest';
import type { GroupScrub } from '../../../../src/services/scrub/scrubGroup.ts';
import { scrubExitCode, formatScrubReport } from '../../../../src/services/scrub/scrubText.ts';

const copy = { node: 'n1', replica: 'n1-1', sum: 'x', items: 4, bytes: 40 };
const equalGroup: GroupScrub = {
  group: 1,
  verdict: 'equal',
  slot: 9,
  copies: [{ ...copy, state: 'equal' }],
  rebuilt: { slot: 9, sum: 'x', items: 4, bytes: 40 },
  archive: [],
};
const partlyComparedGroup: GroupScrub = {
  ...equalGroup,
  group: 2,
  verdict: 'partial',
  copies: [
    { ...copy, state: 'alike' },
    { node: '', replica: 'n2-1', state: 'unread', why: 'its node does not answer' },
  ],
  rebuilt: { why: 'the region has no archive' },
};
const differingGroup: GroupScrub = {
  ...equalGroup,
  group: 3,
  verdict: 'differs',
  copies: [
    { ...copy, state: 'differs' },
    { ...copy, node: 'n2', replica: 'n2-1', state: 'equal' },
  ],
  archive: [{ kind: 'missing', first: 3, last: 5 }],
};

describe('the report of a scrub', () => {
  it('lists the groups that need attention first, with the cause', () => {
    const groups = [equalGroup, partlyComparedGroup, differingGroup];
    expect(formatScrubReport({ region: 'local', groups })).toMatchInlineSnapshot(`
      "region local

        group     slot      verdict   rebuilt
        2         9         partial   not rebuilt
          n1 n1-1: equal to the other live replicas
          no node n2-1: not read (its node does not answer)
          rebuilt from the archive: the region has no archive
        3         9         differs   4 items
          n1 n1-1: DIFFERS
          n2 n2-1: equal
          the archive has lost the segment of slots 3 to 5
        1         9         equal     4 items

      1 groups equal, 1 differ, 1 not fully compared
      "
    `);
  });

  it('exits with 1 if a group differs, 3 if one was not fully compared, and 0 otherwise', () => {
    const code = (...groups: GroupScrub[]) => scrubExitCode({ region: 'local', groups });
    expect([
      code(equalGroup),
      code(equalGroup, partlyComparedGroup),
      code(partlyComparedGroup, differingGroup),
    ]).toEqual([0, 3, 1]);
  });
});

it(
  'the report lists more lost segments than a function call can take as arguments',
  { tags: 'slow' },
  () => {
    const archive = Array.from({ length: 200_000 }, () => differingGroup.archive[0]!);
    const text = formatScrubReport({ region: 'local', groups: [{ ...differingGroup, archive }] });
    expect(text).toContain('0 groups equal, 1 differ');
  },
);
