import { afterAll, expect, it } from 'vitest';
import { gapKinds, type GapKind } from '../../../../conformance/base/verdict/gapKinds.ts';
import { gapPolicySchema } from '../../../../conformance/config.ts';
import { explainReportSchema } from '../../../../conformance/results/schemas/explainReport.ts';
import { runExplain } from '../../../../conformance/ui/commands/explain/runExplain.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject({ unfinished: '{}', 'undecided/notes.txt': '' });
afterAll(() => project.remove());

const cwd = project.root;
const unwrapped = (text: string): string => text.replaceAll(/\s+/g, ' ');

it(
  'prints all that a kind says, and offers only an acceptance that a config takes',
  { tags: 'slow' },
  async () => {
    for (const [id, kind] of Object.entries<GapKind>(gapKinds)) {
      const { text, report } = await runExplain(`[${id}]`, { cwd });
      const parsed = explainReportSchema.parse(report);
      expect(parsed).toEqual(report);
      const steps = [kind.next, kind.nextIn?.verify, kind.nextIn?.vitest];
      for (const part of [kind.meaning, kind.why, kind.details, ...steps])
        expect(unwrapped(text)).toContain(unwrapped(part ?? ''));
      const isAcceptable = gapPolicySchema.safeParse({ accept: { [id]: 'a reason' } }).success;
      expect(parsed.gap?.acceptanceKey).toBe(isAcceptable ? id : null);
    }
  },
);

it.each([
  ['unrun-code', 'unrun-code'],
  ['  [unrun-code] src/a.ts: a[0] never ran', 'unrun-code'],
  ['unrun-code:src/[id].ts', 'unrun-code:src/[id].ts'],
  ['[unrun-code:src/a.ts]', 'unrun-code:src/a.ts'],
])('reads %s as pasted', async (input, acceptanceKey) => {
  expect((await runExplain(input, { cwd })).report).toMatchObject({ gap: { acceptanceKey } });
});

it('prefers a file to the gap of that name, but not a folder', async () => {
  await expect(runExplain('unfinished', { cwd })).rejects.toThrow('not a bisim result');
  expect((await runExplain('undecided', { cwd })).report).toMatchObject({ of: 'gap' });
});
