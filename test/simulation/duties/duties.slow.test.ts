/** Breaks one method of the store at a time, and expects the oracle for that duty to object. */
import { afterEach, expect, it, vi } from 'vitest';
import { Replicas } from '../../../src/services/node/hosting/replicas.ts';
import { CallTracker } from '../../../src/services/replica/calls.ts';
import { CommitHistory } from '../../../src/services/replica/commitHistory.ts';
import { LeaderFailureDetector } from '../../../src/services/replica/leaderFailureDetector.ts';
import { TruncationFloor } from '../../../src/services/replica/truncationFloor.ts';
import { SimulatedDisk } from '../disk.ts';
import { runSimulation } from '../simulation.ts';
import { variantNamed } from '../variants.ts';

async function failureOf(): Promise<string | undefined> {
  return (await runSimulation({ seed: 1, ...variantNamed('lost-items'), held: false })).failure;
}

afterEach(() => void vi.restoreAllMocks());

it(
  'finds a restart that honours its grants for a millisecond too little',
  { tags: 'full' },
  async () => {
    const { set } = Replicas.prototype;
    vi.spyOn(Replicas.prototype, 'set').mockImplementation(function (
      this: Replicas,
      group,
      replica,
    ) {
      for (const grant of replica.state.grants)
        Object.assign(grant, { untilMs: grant.untilMs - 1 });
      return set.call(this, group, replica);
    });
    expect(await failureOf()).toMatch(/honours its forgotten grants for/);
  },
);

it.each([
  [true, /would answer an eventual read/],
  [false, /would answer a consistent read/],
])(
  'finds a range read that is never refused, though no client sends one (eventual: %s)',
  { tags: 'full' },
  async (isBroken, expected) => {
    vi.spyOn(CallTracker.prototype, 'snapshot').mockImplementation((isEventual) =>
      isEventual === isBroken ? ({ close: () => undefined } as never) : undefined,
    );
    expect(await failureOf()).toMatch(expected);
  },
);

it('finds a failure detector that misses heartbeats', async () => {
  vi.spyOn(LeaderFailureDetector.prototype, 'recordHeartbeat').mockReturnValue();
  expect(await failureOf()).toMatch(/suspects its leader/);
});

it('finds a commit index that is reported before it is durable', async () => {
  vi.spyOn(TruncationFloor.prototype, 'durableCommit', 'get').mockReturnValue(1_000);
  expect(await failureOf()).toMatch(/has durably committed/);
});

it('finds a leader that treats every retry as recent', async () => {
  vi.spyOn(CommitHistory.prototype, 'commitAt').mockReturnValue(Infinity);
  expect(await failureOf()).toMatch(/were chosen at the first attempt/);
});

it('finds a folder that is not synced, without a power failure', async () => {
  vi.spyOn(SimulatedDisk.prototype, 'syncFolder').mockResolvedValue();
  expect(await failureOf()).toMatch(/acknowledges position 1, but the name/);
});
