/**
 * When many groups need an election at once, a node runs only a limited number of them
 * concurrently.
 */
import { describe, expect, it } from 'vitest';
import { init } from '../../../src/protocol/membership/state.ts';
import type { State } from '../../../src/protocol/membership/state.ts';
import {
  ElectionScheduler,
  electionsMax,
} from '../../../src/services/replica/electionScheduler.ts';
import type { Clock } from '../../../src/platform/clock.ts';

const members = ['n1-1', 'n2-1', 'n3-1'];
const configuration = { epoch: 1, members, storage: members };
const groups = 3 * electionsMax;

/**
 * Simulates a node with many groups on a manual clock. `started` lists the groups whose election
 * has started.
 */
function setUpNode() {
  let nowMs = 0;
  let due: { readonly atMs: number; readonly run: () => void }[] = [];
  const clock: Clock = {
    nowMs: () => nowMs,
    every: () => ({ cancel: () => undefined }),
    after(delayMs, run) {
      const timer = { atMs: nowMs + delayMs, run };
      due.push(timer);
      return { cancel: () => void (due = due.filter((each) => each !== timer)) };
    },
    soon: (run) => run(),
  };
  const states = new Map<number, State>();
  const started: number[] = [];
  const elections = new ElectionScheduler(clock);
  for (let group = 1; group <= groups; group += 1) {
    states.set(group, init({ id: 'n1-1', leaseMs: 2_000, driftMs: 100 }, configuration));
  }
  const change = (group: number, overrides: Partial<State>): void => {
    states.set(group, { ...states.get(group)!, ...overrides });
  };
  return {
    elections,
    started,
    change,
    campaign(group: number): void {
      const elect = (): void => {
        started.push(group);
        change(group, { phase: 'candidate' });
      };
      elections.schedule(group, { state: () => states.get(group)!, elect });
    },
    advance(byMs: number): void {
      nowMs += byMs;
      const ready = due.filter(({ atMs }) => atMs <= nowMs);
      due = due.filter(({ atMs }) => atMs > nowMs);
      for (const { run } of ready) run();
    },
  };
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

describe('elections', () => {
  // If all groups of a region campaign together, and again every 300 ms, a busy machine elects no
  // leader at all.
  it('start up to the concurrency limit, and the others start as those finish', () => {
    const { campaign, started, change, advance } = setUpNode();

    for (const group of upTo(groups)) campaign(group);
    expect(started).toEqual(upTo(electionsMax));
    for (const group of upTo(10)) change(group, { phase: 'leader' });
    advance(10);

    expect(started).toEqual(upTo(electionsMax + 10));
  });

  it('stop counting toward the limit if they do not succeed in time', () => {
    const { campaign, started, advance } = setUpNode();
    for (const group of upTo(groups)) campaign(group);

    for (let passed = 0; passed < 1_000; passed += 10) advance(10);

    expect(started).toEqual(upTo(groups));
  });

  it('do not start if another replica has campaigned in the meantime', () => {
    const { campaign, started, change, advance } = setUpNode();
    for (const group of upTo(electionsMax + 2)) campaign(group);

    change(electionsMax + 1, { promised: { epoch: 1, round: 1, replica: 'n2-1' } });
    for (const group of upTo(electionsMax)) change(group, { phase: 'leader' });
    advance(10);

    expect(started).toEqual([...upTo(electionsMax), electionsMax + 2]);
  });

  it('do not start after the scheduler is closed', () => {
    const { elections, campaign, started, change, advance } = setUpNode();
    for (const group of upTo(groups)) campaign(group);

    elections.close();
    for (const group of upTo(electionsMax)) change(group, { phase: 'leader' });
    advance(1_000);

    expect(started).toHaveLength(electionsMax);
  });

  it('do not start for a replica that has been removed', () => {
    const { elections, campaign, started, change, advance } = setUpNode();
    for (let group = 1; group <= groups; group += 1) campaign(group);
    const removed = electionsMax + 1;
    elections.cancel(removed);
    for (const group of upTo(electionsMax)) change(group, { phase: 'leader' });
    advance(20);
    expect(started).toContain(removed + 1);
    expect(started).not.toContain(removed);
    elections.close();
  });
});
