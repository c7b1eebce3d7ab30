/**
 * Tests how followers detect a failed leader, and when they campaign. A follower that misses the
 * leader's heartbeats sends its peers a numbered question: do they still hear the leader?
 * `holdBackMs` is the extra delay before a replica with a slow disk campaigns.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Answer, Question } from '../../../../src/services/replica/messageCodec.ts';
import { LeaderFailureDetector } from '../../../../src/services/replica/leaderFailureDetector.ts';
import { forAll } from '../../../forAll.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const timeouts = { suspectMs: 600, staggerMs: 25, retryMs: 300, startupStaggerMs: 600 };
const members = ['a', 'b', 'c'];
const stepMs = 20;
const timeoutMs = 10_000;

/**
 * Simulates two followers of the leader `a`, which last hear it at the given times. Returns the
 * time between `fromMs` and `untilMs` at which the first of them campaigns.
 */
function firstCampaignMs(
  lastHeardMs: readonly number[],
  fromMs: number,
  untilMs: number,
): number | undefined {
  let campaignMs: number | undefined;
  let nowMs = fromMs;
  const followers = new Map<string, LeaderFailureDetector>();
  const questionHandlers = new Map<string, (message: Question) => void>();
  for (const self of ['b', 'c']) {
    const other = self === 'b' ? 'c' : 'b';
    questionHandlers.set(self, (question) => {
      const answer: Answer = followers.get(other)!.answer(question, nowMs);
      followers.get(self)!.receiveAnswer(answer, nowMs);
    });
    const ask = (message: Question): void => questionHandlers.get(self)!(message);
    const elect = (): void => void (campaignMs ??= nowMs);
    const candidates = members;
    followers.set(
      self,
      new LeaderFailureDetector({
        self,
        members,
        candidates,
        times: timeouts,
        nowMs,
        sendQuestion: ask,
        elect,
      }),
    );
  }
  const detectors = [...followers.values()];
  for (; nowMs < untilMs && campaignMs === undefined; nowMs += stepMs) {
    for (const [i, follower] of detectors.entries()) {
      // A heartbeat every third of a lease is frequent enough.
      if (nowMs <= lastHeardMs[i]! && nowMs % 300 < stepMs) follower.recordHeartbeat('a', nowMs);
      follower.tick(nowMs);
    }
  }
  return campaignMs;
}

describe('two followers', () => {
  const lastHeard = fc.tuple(fc.nat(3_000), fc.nat(3_000));
  forAll([lastHeard], { seed, numRuns: 300 })(
    'start an election once neither hears the leader, whenever each last heard it',
    ([b, c]) => {
      const campaignMs = firstCampaignMs([b, c], 0, 3_000 + timeoutMs);
      expect(campaignMs).toBeDefined();
      expect(campaignMs! - Math.max(b, c)).toBeLessThan(2_000);
    },
  );
});

describe('a follower whose peer answers slowly', () => {
  it.each([10, 500, 1_000, 5_000])('campaigns after one round trip of %i ms', (roundTripMs) => {
    const answers = new Map<number, Answer>();
    let campaignMs: number | undefined;
    let nowMs = 0;
    const follower = new LeaderFailureDetector({
      self: 'a',
      members,
      candidates: members,
      times: timeouts,
      nowMs,
      sendQuestion: ({ number }) =>
        answers.set(nowMs + roundTripMs, { type: 'answer', from: 'b', number, hears: false }),
      elect: () => (campaignMs ??= nowMs),
    });
    for (; nowMs < timeoutMs; nowMs += 10) {
      follower.tick(nowMs);
      const answer = answers.get(nowMs);
      if (answer !== undefined) follower.receiveAnswer(answer, nowMs);
    }
    expect(campaignMs).toBe(roundTripMs);
  });
});

describe('a failed election', () => {
  it.each([
    { because: 'a slow disk', suspectMs: 180, expectedMs: [300, 600, 1_200, 1_200, 1_200] },
    { because: 'a distant voter', suspectMs: 1_200, expectedMs: [300, 600, 1_200, 2_400] },
  ])('is retried with a doubled timeout, for the sake of $because', ({ suspectMs, expectedMs }) => {
    const times = { ...timeouts, suspectMs };
    const campaignsMs: number[] = [];
    let nowMs = 0;
    const follower: LeaderFailureDetector = new LeaderFailureDetector({
      self: 'a',
      members,
      candidates: members,
      times,
      nowMs,
      sendQuestion: ({ number }) =>
        follower.receiveAnswer({ type: 'answer', from: 'b', number, hears: false }, nowMs),
      elect: () => campaignsMs.push(nowMs),
    });
    for (; nowMs < 5_000; nowMs += 10) follower.tick(nowMs);
    const delaysMs = campaignsMs.slice(1).map((ms, i) => ms - campaignsMs[i]!);
    expect(delaysMs).toEqual(expectedMs);
  });
});

describe('a follower that has promised a candidate', () => {
  it('does not campaign against it because of an answer to an earlier question', () => {
    const campaignsMs: number[] = [];
    const questionNumbers: number[] = [];
    let nowMs = 0;
    const follower = new LeaderFailureDetector({
      self: 'a',
      members,
      candidates: members,
      times: timeouts,
      nowMs,
      sendQuestion: ({ number }) => questionNumbers.push(number),
      elect: () => campaignsMs.push(nowMs),
    });
    const answerLast = (): void =>
      follower.receiveAnswer(
        { type: 'answer', from: 'b', number: questionNumbers.at(-1)!, hears: false },
        nowMs,
      );
    follower.tick(nowMs);
    follower.deferToCandidate(nowMs);
    answerLast();
    follower.tick((nowMs = timeouts.retryMs));
    answerLast();
    expect(campaignsMs).toEqual([timeouts.retryMs]);
  });
});

describe('a leader that hands over', () => {
  const candidates = ['a', 'b', 'c'];

  /** Returns the delay in milliseconds before `self` campaigns after the handover. */
  function campaignDelayMs(self: string, holdBackMs: number, storage = candidates): number {
    let campaignMs = -1;
    let nowMs = 0;
    const follower: LeaderFailureDetector = new LeaderFailureDetector({
      self,
      members,
      candidates: storage,
      times: { ...timeouts, holdBackMs: () => holdBackMs },
      nowMs,
      sendQuestion: ({ number }) =>
        follower.receiveAnswer({ type: 'answer', from: 'x', number, hears: false }, nowMs),
      elect: () => (campaignMs = campaignMs < 0 ? nowMs : campaignMs),
    });
    follower.recordHeartbeat('b', nowMs);
    follower.onLeaderSteppedDown(nowMs);
    for (nowMs = 5; nowMs < 1_000 && campaignMs < 0; nowMs += 5) follower.tick(nowMs);
    return campaignMs;
  }

  it('is succeeded at once by the first other candidate, unless its disk is slow', () => {
    const secondCandidateDelayMs = timeouts.retryMs + timeouts.staggerMs;
    expect([campaignDelayMs('a', 0), campaignDelayMs('c', 0)]).toEqual([0, secondCandidateDelayMs]);
    expect([campaignDelayMs('a', 200), campaignDelayMs('c', 200)]).toEqual([
      200,
      200 + secondCandidateDelayMs,
    ]);
  });

  it('is not succeeded at once by a replica that cannot lead', () => {
    expect(campaignDelayMs('a', 0, ['b', 'c'])).toBeGreaterThan(0);
    expect(campaignDelayMs('c', 0, ['b', 'c'])).toBe(0);
  });
});

describe('a starting process', () => {
  // If the first processes ask before any peer can answer, the process that starts last would lead
  // every group.
  it('gives the candidates that rank ahead of it time to campaign', () => {
    const firstQuestionTimesMs = members.map((self) => {
      let firstQuestionMs = -1;
      let nowMs = 0;
      const ask = (): void =>
        void (firstQuestionMs = firstQuestionMs < 0 ? nowMs : firstQuestionMs);
      const elect = (): void => undefined;
      const candidates = members;
      const replica = new LeaderFailureDetector({
        self,
        members,
        candidates,
        times: timeouts,
        nowMs,
        sendQuestion: ask,
        elect,
      });
      for (; nowMs < 3_000 && firstQuestionMs < 0; nowMs += 5) replica.tick(nowMs);
      return firstQuestionMs;
    });

    const { startupStaggerMs, staggerMs } = timeouts;
    expect(firstQuestionTimesMs).toEqual(
      [0, 1, 2].map((rank) => rank * (startupStaggerMs + staggerMs)),
    );
  });
});

describe('a restarted leader whose vote would delay the next leader', () => {
  function createRestartedDetector(self: string, delaysNextLeader: boolean) {
    const sentQuestions: Question[] = [];
    const detector = new LeaderFailureDetector({
      self,
      members,
      candidates: members,
      times: timeouts,
      nowMs: 0,
      sendQuestion: (question) => sentQuestions.push(question),
      elect: () => undefined,
      voteDelaysLeader: () => delaysNextLeader,
    });
    const timeOfNextQuestion = (fromMs: number): number => {
      for (let nowMs = fromMs, before = sentQuestions.length; ; nowMs += 1) {
        detector.tick(nowMs);
        if (sentQuestions.length > before) return nowMs;
      }
    };
    return { detector, sentQuestions, timeOfNextQuestion };
  }
  const afterOthersMs = timeouts.suspectMs + timeouts.retryMs;

  it('abstains from one election of each candidate, but not from a second', () => {
    const { detector } = createRestartedDetector('a', true);
    const abstentions = ['b', 'c', 'b', 'c'].map((each) => detector.shouldAbstain(each, 1));
    expect(abstentions).toEqual([true, true, false, false]);
    expect(createRestartedDetector('a', false).detector.shouldAbstain('b', 1)).toBe(false);
  });

  it.each([
    [true, afterOthersMs],
    [false, timeouts.retryMs],
  ])(
    'as the first candidate, defers to the others only if they still hear it as the leader (they do: %s)',
    (hears, nextQuestionMs) => {
      const { detector, sentQuestions, timeOfNextQuestion } = createRestartedDetector('a', true);
      expect(timeOfNextQuestion(0)).toBe(0);
      detector.receiveAnswer(
        { type: 'answer', from: 'b', number: sentQuestions[0]!.number, hears },
        0,
      );
      expect(timeOfNextQuestion(1)).toBe(nextQuestionMs);
    },
  );

  it('defers to the others if it is not the first candidate', () => {
    expect(createRestartedDetector('b', true).timeOfNextQuestion(0)).toBe(afterOthersMs);
    expect(createRestartedDetector('b', false).timeOfNextQuestion(0)).toBeLessThan(afterOthersMs);
  });
});
