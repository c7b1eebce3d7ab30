// Chooses the sequence of SMT solver attempts for one query. Attempts differ in their resource
// limit (`rlimit`, in the solver's deterministic units), their solver options (`strategy`), and the
// lemmas that they assume. The sequence depends only on the input, never on timing or on other
// queries, so a proof that succeeds once succeeds on every machine. An attempt that stalls counts as
// one that reached its resource limit.

import type { Obligation, Query } from '../../tla/smt/translation.ts';
import type { AnswerCache } from './solver/answerCache.ts';
import type { Answer } from './solver/solver.ts';
import { eagerStrategy, type Settings } from './solver/strategies.ts';

export const defaultRlimit = 20_000_000;
export const firstRlimit = 200_000;

export interface Attempt extends Settings {
  /** The lemmas to assume, if not all. */
  readonly lemmas?: readonly string[];
  /** Adds quantifier trigger hints to the script, which help some queries and hinder others. */
  readonly hasTriggerHints?: boolean;
  /** Whether a run without hints begins with this attempt, so that storing it would save nothing. */
  readonly isDefault?: boolean;
}

/** The attempts that proved the queries of each obligation, by its id. */
export type Hints = ReadonlyMap<string, readonly Attempt[]>;

export interface FoundHints {
  /** The attempts with which a later run can repeat what was proved, without searching. */
  readonly attempts: Hints;
  /** The obligations that were not proved. `attempts` may cover some of their queries. */
  readonly open: ReadonlySet<string>;
}

/**
 * Returns the increasing resource limits of the rounds, up to `highest`. The earlier limits do not
 * depend on `highest`, so their answers stay cached when the user raises it.
 */
export function escalatingLimits(highest: number): number[] {
  const limits: number[] = [];
  for (let limit = firstRlimit; limit < highest; limit *= 5) limits.push(limit);
  return [...limits, highest];
}

export interface Round {
  readonly rlimit: number;
  readonly strategyCount: number;
  readonly lemmas: readonly string[];
  /** The user's hints: which lemmas to assume first for each goal. */
  readonly uses: Readonly<Record<string, readonly string[]>> | undefined;
  /** The attempts that proved the obligation in an earlier run. */
  readonly stored: readonly Attempt[];
  /** The stored attempts of imported proofs for the same goal, whatever their action. */
  readonly imported: readonly Attempt[];
  /** Yields the sets of lemmas that suffice in small instances, the most promising first. */
  readonly cores: () => AsyncIterable<readonly string[]>;
  /** Tries a core before all lemmas, since that proof is more likely to survive an edit. */
  readonly prefersCores?: boolean | undefined;
}

/** One attempt with all lemmas for each choice of solver options. */
function settingsAt(rlimit: number, strategyCount: number): Attempt[] {
  const plain = Array.from({ length: strategyCount }, (_, strategy) => ({ rlimit, strategy }));
  const hinted = [plain[0]!, plain.at(-1)!].map((each) => ({ ...each, hasTriggerHints: true }));
  // Sums need both their triggers and eager instantiation.
  const eager = plain.slice(eagerStrategy, eagerStrategy + 1);
  return [...hinted, ...plain, ...eager.map((each) => ({ ...each, hasTriggerHints: true }))];
}

/**
 * Yields the attempts of one round, in order. An `initiation` obligation concerns the initial
 * states, so it assumes no lemmas; a `consecution` obligation says that an action preserves the
 * goal.
 *
 * Unneeded quantified hypotheses are the usual reason why the solver diverges, so most attempts
 * assume a subset of the lemmas. The sequence is lazy, because computing a core takes solver calls.
 */
export async function* attemptsAt(
  { kind, action, goal }: Obligation,
  round: Round,
): AsyncGenerator<Attempt> {
  const { rlimit, lemmas, stored } = round;
  const isFirstRound = rlimit <= firstRlimit;
  const withAllLemmas = settingsAt(rlimit, round.strategyCount);
  const withGoal = (others: readonly string[]): string[] =>
    lemmas.filter((name) => name === goal || others.includes(name));
  const assuming = (subset: readonly string[], limit = rlimit): Attempt[] =>
    withAllLemmas.map((settings) => ({ ...settings, rlimit: limit, lemmas: withGoal(subset) }));
  const quickAttempt = (subset: readonly string[]): Attempt => ({
    rlimit: Math.ceil(rlimit / (isFirstRound ? 8 : 20)),
    lemmas: withGoal(subset),
    hasTriggerHints: true,
  });

  if (isFirstRound) yield* stored;
  if (kind === 'initiation')
    return yield* [{ ...withAllLemmas[0]!, isDefault: true }, ...withAllLemmas.slice(1)];
  const uses = new Map(Object.entries(round.uses ?? {}));
  const hint = uses.get(`${action}/${goal}`) ?? uses.get(goal ?? action ?? '');
  if (hint !== undefined) {
    yield* assuming(hint);
    if (isFirstRound) return yield withAllLemmas[0]!;
  }
  if (isFirstRound) {
    if (kind === 'consecution') yield { ...quickAttempt([]), isDefault: true };
    yield* round.imported;
    for (const attempt of stored) if (attempt.lemmas) yield* assuming(attempt.lemmas);
    if (!round.prefersCores) yield* withAllLemmas.slice(0, 2);
  }
  let firstCore: readonly string[] | undefined;
  for await (const core of round.cores()) {
    firstCore ??= core;
    if (isFirstRound) break;
    yield* assuming(core, Math.ceil(rlimit / 5));
  }
  if (firstCore !== undefined) yield* assuming(firstCore);
  if (isFirstRound) return yield* withAllLemmas;
  // A small instance may not need a lemma that larger ones do.
  const others = lemmas.filter((name) => name !== goal);
  yield* others.map((name) => quickAttempt([...(firstCore ?? []), name]));
  yield* withAllLemmas;
  yield* others.map((name) => quickAttempt(lemmas.filter((other) => other !== name)));
}

export interface Decision {
  readonly answer: Answer;
  /** The attempt that decided the query. */
  readonly attempt?: Attempt;
}

/**
 * Runs the attempts in order until one decides the query. `unsat` from any attempt is a proof, but
 * `sat` counts only if the attempt assumed all lemmas, including the rarely needed ones about
 * counting, which a script with trigger hints omits.
 */
export async function decide(
  query: Query,
  attempts: Iterable<Attempt> | AsyncIterable<Attempt>,
  answers: AnswerCache,
): Promise<Decision> {
  for await (const attempt of attempts) {
    const { lemmas, hasTriggerHints } = attempt;
    const answer = await answers.check(query.script(lemmas, hasTriggerHints), attempt);
    const assumedAll = (): boolean => lemmas === undefined && (!hasTriggerHints || query.isExact());
    if (answer === 'unsat' || (answer === 'sat' && assumedAll())) return { answer, attempt };
  }
  return { answer: 'unknown' };
}
