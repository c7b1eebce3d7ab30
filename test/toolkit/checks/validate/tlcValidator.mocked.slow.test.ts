// Tests how TLC's time limit is divided among traces. TLC is mocked, because real timeouts are slow
// and depend on load.
import { expect, it, vi } from 'vitest';
import * as batches from '../../../../conformance/checks/validate/batch.ts';
import { TlcValidator } from '../../../../conformance/checks/validate/tlcValidator.ts';
import type { PlannedTrace } from '../../../../conformance/checks/validate/tracePlan.ts';

it('reruns a timed-out batch one trace at a time, each with a share of the time', async () => {
  const batchDescriptions: string[] = [];
  vi.spyOn(batches, 'runBatch').mockImplementation((batch, { limits }) => {
    const names = batch.map(({ trace }) => trace.name);
    batchDescriptions.push(`${names.join()} in ${limits.timeoutMs}`);
    const isHard = names.includes('hard');
    const batchProgress = {
      matched: batch.map(() => (isHard ? 0 : 1)),
      failures: new Map(),
      violated: new Map(),
      truncated: new Set<number>(),
      seconds: 0,
      version: '',
      ...(isHard && { interruption: { message: 'timed out' } }),
    };
    return Promise.resolve({ batch, reached: batchProgress, corrupted: [] });
  });
  const validator = new TlcValidator({
    plan: { spec: { declarations: { variables: ['x'] } } },
    limits: { timeoutMs: 60_000 },
    errors: new Map(),
  } as unknown as ConstructorParameters<typeof TlcValidator>[0]);
  const traces = ['hard', 'easy'].map((name) => ({ trace: { name }, events: [{}] }));
  const judgements = await validator.judge(traces as unknown as PlannedTrace[]);
  expect(batchDescriptions).toEqual(['hard,easy in 60000', 'hard in 30000', 'easy in 30000']);
  expect(
    judgements.map(({ matched, undecidedReason, rejection }) => ({
      matched,
      undecidedReason,
      rejection,
    })),
  ).toEqual([{ matched: 0, undecidedReason: 'hard: timed out' }, { matched: 1 }]);
});
