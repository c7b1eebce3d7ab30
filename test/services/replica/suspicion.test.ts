/**
 * Tests how followers detect a failed leader by asking one another about it, and when they
 * campaign.
 */
import { fc, it } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import type { Answer, Question } from '../../../src/services/replica/messageCodec.ts';
import { Suspicion } from '../../../src/services/replica/suspicion.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const times = { suspectMs: 600, staggerMs: 25, retryMs: 300, beginMs: 600 };
const members = ['a', 'b', 'c'];
const stepMs = 20;
const patienceMs = 10_000;

/**
 * Simulates two followers of `a` that last hear it at the given times. Returns when the first of
 * them campaigns.
 */
function electedMs(lastHeardMs: readonly number[], from: number, to: number): number | undefined {
  let elected: number | undefined;
  let nowMs = from;
  const followers = new Map<string, Suspicion>();
  const asked = new Map<string, (message: Question) => void>();
  for (const self of ['b', 'c']) {
    const other = self === 'b' ? 'c' : 'b';
    asked.set(self, (question) => {
      const answer: Answer = followers.get(other)!.answer(question, nowMs);
      followers.get(self)!.receiveAnswer(answer, nowMs);
    });
    const ask = (message: Question): void => asked.get(self)!(message);
    const elect = (): void => void (elected ??= nowMs);
    const candidates = members;
    followers.set(self, new Suspicion({ self, members, candidates, times, nowMs, ask, elect }));
  }
  const each = [...followers.values()];
  for (; nowMs < to && elected === undefined; nowMs += stepMs) {
    for (const [i, follower] of each.entries()) {
      // A heartbeat every third of a lease is frequent enough.
      if (nowMs <= lastHeardMs[i]! && nowMs % 300 < stepMs) follower.heard('a', nowMs);
      follower.tick(nowMs);
    }
  }
  return elected;
}

describe('two followers', () => {
  const lastHeard = fc.tuple(fc.nat(3_000), fc.nat(3_000));
  it.prop([lastHeard], { seed, numRuns: 300 })(
    'start an election once neither hears the leader, whenever each last heard it',
    ([b, c]) => {
      const elected = electedMs([b, c], 0, 3_000 + patienceMs);
      expect(elected).toBeDefined();
      expect(elected! - Math.max(b, c)).toBeLessThan(2_000);
    },
  );
});

describe('a failed election', () => {
  it('is retried with a doubled timeout, because disks may be slow to persist a promise', () => {
    const stoodMs: number[] = [];
    let nowMs = 0;
    const follower: Suspicion = new Suspicion({
      ...{ self: 'a', members, candidates: members, times, nowMs },
      ask: ({ number }) =>
        follower.receiveAnswer({ type: 'answer', from: 'b', number, hears: false }, nowMs),
      elect: () => stoodMs.push(nowMs),
    });
    for (; nowMs < 5_000; nowMs += 10) follower.tick(nowMs);
    const restsMs = stoodMs.slice(1).map((ms, i) => ms - stoodMs[i]!);
    expect(restsMs).toEqual([300, 600, 1_200, 1_200, 1_200]);
  });
});

describe('a follower that has promised a candidate', () => {
  it('does not campaign against it because of an answer to an earlier question', () => {
    const stoodMs: number[] = [];
    const asked: number[] = [];
    let nowMs = 0;
    const follower = new Suspicion({
      ...{ self: 'a', members, candidates: members, times, nowMs },
      ask: ({ number }) => asked.push(number),
      elect: () => stoodMs.push(nowMs),
    });
    const answerLast = (): void =>
      follower.receiveAnswer(
        { type: 'answer', from: 'b', number: asked.at(-1)!, hears: false },
        nowMs,
      );
    follower.tick(nowMs);
    follower.yields(nowMs);
    answerLast();
    follower.tick((nowMs = times.retryMs));
    answerLast();
    expect(stoodMs).toEqual([times.retryMs]);
  });
});

describe('a leader that hands over', () => {
  const candidates = ['a', 'b', 'c'];

  /** Returns the delay in milliseconds before `self` campaigns after the handover. */
  function runsAfterMs(self: string, holdBackMs: number, storage = candidates): number {
    let ran = -1;
    let nowMs = 0;
    const follower: Suspicion = new Suspicion({
      self,
      members,
      candidates: storage,
      times: { ...times, holdBackMs: () => holdBackMs },
      nowMs,
      ask: ({ number }) =>
        follower.receiveAnswer({ type: 'answer', from: 'x', number, hears: false }, nowMs),
      elect: () => (ran = ran < 0 ? nowMs : ran),
    });
    follower.heard('b', nowMs);
    follower.handedOver(nowMs);
    for (nowMs = 5; nowMs < 1_000 && ran < 0; nowMs += 5) follower.tick(nowMs);
    return ran;
  }

  it('is succeeded at once by the first other candidate, unless its disk is slow', () => {
    const second = times.retryMs + times.staggerMs;
    expect([runsAfterMs('a', 0), runsAfterMs('c', 0)]).toEqual([0, second]);
    expect([runsAfterMs('a', 200), runsAfterMs('c', 200)]).toEqual([200, 200 + second]);
  });

  it('is not succeeded at once by a replica that cannot lead', () => {
    expect(runsAfterMs('a', 0, ['b', 'c'])).toBeGreaterThan(0);
    expect(runsAfterMs('c', 0, ['b', 'c'])).toBe(0);
  });
});

describe('a starting process', () => {
  // If the first processes ask before any peer can answer, the process that starts last would lead
  // every group.
  it('gives the candidates that rank ahead of it time to campaign', () => {
    const asksAfterMs = members.map((self) => {
      let asked = -1;
      let nowMs = 0;
      const ask = (): void => void (asked = asked < 0 ? nowMs : asked);
      const elect = (): void => undefined;
      const candidates = members;
      const replica = new Suspicion({ self, members, candidates, times, nowMs, ask, elect });
      for (; nowMs < 3_000 && asked < 0; nowMs += 5) replica.tick(nowMs);
      return asked;
    });

    const { beginMs, staggerMs } = times;
    expect(asksAfterMs).toEqual([0, 1, 2].map((rank) => rank * (beginMs + staggerMs)));
  });
});

describe('a restarted leader whose vote would delay the next leader', () => {
  function restarted(self: string, isBurden: boolean) {
    const asked: Question[] = [];
    const detector = new Suspicion({
      ...{ self, members, candidates: members, times, nowMs: 0 },
      ...{ ask: (question) => asked.push(question), elect: () => undefined },
      isBurden: () => isBurden,
    });
    const nextAskedMs = (fromMs: number): number => {
      for (let nowMs = fromMs, before = asked.length; ; nowMs += 1) {
        detector.tick(nowMs);
        if (asked.length > before) return nowMs;
      }
    };
    return { detector, asked, nextAskedMs };
  }
  const afterOthersMs = times.suspectMs + times.retryMs;

  it('abstains from one election, but not from a second', () => {
    const { detector } = restarted('a', true);
    expect([detector.abstains(1), detector.abstains(2)]).toEqual([true, false]);
    expect(restarted('a', false).detector.abstains(1)).toBe(false);
  });

  it.each([
    [true, afterOthersMs],
    [false, times.retryMs],
  ])('defers to the others, as first candidate, only if they still hear it: %s', (hears, againMs) => {
    const { detector, asked, nextAskedMs } = restarted('a', true);
    expect(nextAskedMs(0)).toBe(0);
    detector.receiveAnswer({ type: 'answer', from: 'b', number: asked[0]!.number, hears }, 0);
    expect(nextAskedMs(1)).toBe(againMs);
  });

  it('defers to the others if it is not the first candidate', () => {
    expect(restarted('b', true).nextAskedMs(0)).toBe(afterOthersMs);
    expect(restarted('b', false).nextAskedMs(0)).toBeLessThan(afterOthersMs);
  });
});
