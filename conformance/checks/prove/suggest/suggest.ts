// Implements `bisim prove --suggest`, which proposes lemmas that complete a failed inductive proof.
// It alternates between conjecturing lemmas with the engine and checking them with the SMT solver.
// The solver checks exactly the text that is printed, in a copy of the spec.

import { orderRules } from '../../../tla/engine/entry/terms.ts';
import { LimitReached } from '../../../tla/engine/entry/values.ts';
import { runYielding } from '../../../tla/engine/entry/programs.ts';
import {
  definitionsText,
  failedObligations,
  obligationTitle,
  proofSummary,
} from '../proofSummary.ts';
import type { ProofReport } from '../../../results/schemas/proveReport.ts';
import type { Suggestion } from '../../../results/schemas/suggestion.ts';
import { formatCfg } from '../../../tla/spec/cfg.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import { isEngineError } from '../counterexample/evaluator.ts';
import { extendSpec, withAssumptions } from '../loadInput.ts';
import { separatingAssumptions } from '../overlaps.ts';
import { prove, type Proof } from '../prove.ts';
import type { ProofRequest } from '../request.ts';
import type { ProofTools } from '../run.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import type { Candidate } from './learner.ts';
import { LemmaSearch, NoSuggestion } from './lemmaSearch.ts';

export interface SuggestTools extends ProofTools {
  readonly onSearch?: (activity: string) => void;
}

type Finding = Pick<Suggestion, 'result' | 'detail' | 'definitions'>;

const roundsMax = 12;
/** An undecided round exhausts the solver's limits, so it is slow. */
const undecidedRoundsMax = 3;
/** The engine's time limit across all rounds. The solver has its own limits. */
const searchMs = 120_000;

function definitionsOf(search: LemmaSearch, lemmas: readonly Candidate[]): Finding['definitions'] {
  const usedNames = new Set(search.shapes.terms.reservedNames);
  const uniqueName = (stem: string, from: number): string => {
    let number = from;
    while (usedNames.has(`${stem}${number}`)) number++;
    usedNames.add(`${stem}${number}`);
    return `${stem}${number}`;
  };
  const named = lemmas.map(({ text }) => ({ name: uniqueName('Lemma', 1), body: text }));
  const name = usedNames.has('IndInv') ? uniqueName('IndInv', 2) : 'IndInv';
  return [
    ...named,
    { name, body: [...search.conjuncts, ...named.map((each) => each.name)].join(' /\\ ') },
  ];
}

async function requestWith(
  request: ProofRequest,
  definitions: Finding['definitions'],
): Promise<ProofRequest> {
  const { source, syntax } = await extendSpec(request, definitionsText(definitions));
  const invariants = [definitions.at(-1)!.name];
  return { ...request, source, syntax, invariants, uses: undefined, skipSeparation: true };
}

function failureReasonOf(report: ProofReport): string {
  const [failedObligation] = failedObligations(report);
  if (failedObligation?.counterexample?.confirmed === true)
    return failedObligation.counterexample.title;
  const undecidedText =
    failedObligation && `the solver could not decide whether ${obligationTitle(failedObligation)}`;
  return report.problems[0]?.message ?? undecidedText ?? 'the solver could not decide';
}

function findingFromError(error: unknown, signal: AbortSignal): Omit<Finding, 'definitions'> {
  if (signal.aborted) {
    if ((signal.reason as Error).name !== 'TimeoutError') throw signal.reason;
    return { result: 'incomplete', detail: 'the time limit was reached' };
  }
  if (error instanceof NoSuggestion) return { result: error.result, detail: error.message };
  if (error instanceof LimitReached)
    return { result: 'incomplete', detail: 'the search reached its limit of time or memory' };
  if (!(error instanceof SpecError) && !isEngineError(error)) throw error;
  return { result: 'incomplete', detail: error.message };
}

class SuggestionLoop {
  /** The result to report if no later round succeeds. */
  best: Finding | undefined;
  largerInstance: Suggestion['largerInstance'];
  /** What later rounds assume, because the invariant is false where these constants overlap. */
  assumptions: string[] | undefined;
  #largerViolation: NoSuggestion | undefined;
  #remainingMs = searchMs;
  #request: ProofRequest;
  readonly #search: LemmaSearch;
  readonly #tools: SuggestTools & { readonly signal: AbortSignal };

  constructor(
    request: ProofRequest,
    search: LemmaSearch,
    tools: SuggestTools & { readonly signal: AbortSignal },
  ) {
    this.#request = request;
    this.#search = search;
    this.#tools = tools;
  }

  async #runSearch<T>(work: Generator<void, T>): Promise<T> {
    const { signal, onSearch } = this.#tools;
    onSearch?.('searching for lemmas');
    const start = performance.now();
    const result = await runYielding(work, {
      timeoutMs: this.#remainingMs,
      memoryMb: defaultLimits.memoryMb,
      signal,
    });
    this.#remainingMs -= performance.now() - start;
    return result;
  }

  async #learn({ refutations }: Proof, lemmas: readonly Candidate[]): Promise<void> {
    const added = new Set<string>();
    for (const refutation of refutations) {
      const separating = separatingAssumptions(refutation);
      if (separating.some((each) => added.has(each))) continue;
      try {
        await this.#runSearch(this.#search.learn(refutation.counterexample, lemmas));
      } catch (error) {
        if (!(error instanceof NoSuggestion) || separating.length === 0) throw error;
        for (const each of separating) added.add(each);
      }
    }
    if (added.size === 0) return;
    this.assumptions = [...(this.assumptions ?? []), ...added];
    this.#request = { ...this.#request, ...(await withAssumptions(this.#request, [...added])) };
  }

  async #enlarge({ open = [] }: Proof): Promise<void> {
    try {
      this.largerInstance = await this.#runSearch(this.#search.enlarge(open));
    } catch (error) {
      // The invariant is false there, but lemmas may still prove it for the cfg's constants.
      if (!(error instanceof NoSuggestion)) throw error;
      this.#largerViolation = error;
    }
  }

  /**
   * Random walks miss rare counterexamples to induction. The solver finds them quickly with fixed
   * constants, whereas it may diverge on a false conjecture with open ones.
   */
  async #proveInLargerInstance(
    request: ProofRequest,
    { open = [] }: Proof,
  ): Promise<Proof | undefined> {
    if (this.largerInstance === undefined) return undefined;
    const values = new Map(Object.entries(this.largerInstance.constants));
    const constants = request.cfg.constants.map((entry) => ({
      ...entry,
      value: values.get(entry.name) ?? entry.value,
    }));
    const restored = open.filter((name) => request.syntax.named(name)?.kind !== 'constant');
    const cfg = { ...request.cfg, constants };
    return prove(
      { ...request, cfg, scope: { any: restored }, onlyRefutes: true, skipInstance: true },
      this.#tools,
    );
  }

  /** Conjectures and checks lemmas until the proof succeeds. Throws if it never does. */
  async complete(failedProof: Proof): Promise<Finding> {
    const search = this.#search;
    await this.#runSearch(search.prepare());
    await this.#enlarge(failedProof);
    await this.#learn(failedProof, []);
    const firstLemmas = await this.#runSearch(search.firstLemmas());
    if (firstLemmas.length > 0)
      this.best = {
        result: 'incomplete',
        detail: '',
        definitions: definitionsOf(search, firstLemmas),
      };
    for (let round = 0, undecidedRounds = 0; round < roundsMax; round++) {
      const lemmas = await this.#runSearch(search.conjecture());
      const definitions = definitionsOf(search, lemmas);
      const request = await requestWith(this.#request, definitions);
      const largerProof = await this.#proveInLargerInstance(request, failedProof);
      if (largerProof?.verdict === 'refuted') {
        await this.#learn(largerProof, lemmas);
        continue;
      }
      const proof = await prove(request, this.#tools);
      const { verdict, report } = proof;
      if (verdict === 'proved')
        return { result: 'proved', detail: proofSummary(report), definitions };
      const detail = failureReasonOf(report);
      if (lemmas.length > 0 && report.instance === 'proved')
        // `finite`: proved only for the cfg's constants, which is what `report.instance` refers to.
        this.best = { result: 'finite', detail, definitions };
      else if (lemmas.length > 0 && verdict === 'undecided' && this.best?.result !== 'finite')
        this.best = { result: 'unproved', detail, definitions };
      if (this.#largerViolation && (report.instance === 'proved' || verdict === 'undecided'))
        throw this.#largerViolation;
      if (verdict === 'refuted') await this.#learn(proof, lemmas);
      else if (
        ++undecidedRounds === undecidedRoundsMax ||
        !this.#rejectUnproved(report, lemmas, definitions)
      )
        throw new NoSuggestion('incomplete', detail);
    }
    throw new NoSuggestion('incomplete', `none of ${roundsMax} conjectures was proved`);
  }

  /**
   * Handles a proof that failed without a counterexample, by rejecting the lemmas that the solver
   * did not prove. Returns false if there is none.
   */
  #rejectUnproved(
    report: ProofReport,
    lemmas: readonly Candidate[],
    definitions: Finding['definitions'],
  ): boolean {
    const goals = failedObligations(report).map(({ goal }) => goal);
    const unprovedLemmas = lemmas.filter((_, i) => goals.includes(definitions[i]!.name));
    for (const lemma of unprovedLemmas) this.#search.reject(lemma);
    return unprovedLemmas.length > 0;
  }
}

function withFallback(outcome: Omit<Finding, 'definitions'>, best: Finding | undefined): Finding {
  const isViolated = outcome.result === 'violated';
  if (best === undefined || (isViolated && best.result !== 'finite'))
    return { ...outcome, definitions: [] };
  return isViolated || best.result === 'incomplete' ? { ...best, detail: outcome.detail } : best;
}

/** Suggests how to complete a proof that failed. */
export async function suggest(
  request: ProofRequest,
  failedProof: Proof,
  tools: SuggestTools,
): Promise<Suggestion> {
  const { signal = new AbortController().signal } = tools;
  const { scope, report, refutations } = failedProof;
  let evidence = { states: 0, truncated: true };
  let loop: SuggestionLoop | undefined;
  try {
    signal.throwIfAborted();
    if (scope === undefined || (report.problems.length > 0 && refutations.length === 0))
      throw new NoSuggestion('incomplete', 'resolve the reported problem first');
    const rules = await orderRules({ ...request.source, cfgText: formatCfg(request.cfg) });
    // The invariant must imply an intermediate lemma, as it must a property.
    const properties = [...new Set([...(request.lemmas ?? []), ...request.properties])];
    const goals = { invariants: report.invariants, properties };
    const search = new LemmaSearch({ ...request, ...goals }, rules);
    const { states, isComplete } = search.instance.reachable;
    evidence = { states: states.length, truncated: !isComplete };
    loop = new SuggestionLoop(request, search, { ...tools, signal });
    const finding = await loop.complete(failedProof);
    return {
      ...finding,
      ...evidence,
      largerInstance: loop.largerInstance,
      assumptions: loop.assumptions,
    };
  } catch (error) {
    const finding = withFallback(findingFromError(error, signal), loop?.best);
    return {
      ...finding,
      ...evidence,
      largerInstance: loop?.largerInstance,
      assumptions: loop?.assumptions,
    };
  }
}
