/**
 * The result of `verify`. It has the fields of the JSON report, but problems where that has text.
 * `report/outcomes/verifyJson.ts` converts it.
 */
import type { Diagnostic } from '../../base/errors/diagnostic.ts';
import type { GraphView } from '../graphView.ts';
import type { HistorySample, HistoryView } from '../history/evidence.ts';
import type { CombinationsFacts } from '../model/combinations.ts';
import { type Problem } from '../problem.ts';
import type { HarnessReport } from '../schemas/harnessReport.ts';
import type {
  ModelReport,
  VerifiedCluster,
  VerifiedProof,
  VerifiedRaces,
  VerifyReport,
} from '../schemas/verifyReport.ts';

export interface VerifyRun extends Omit<
  VerifyReport,
  | 'models'
  | 'proofs'
  | 'combinations'
  | 'harnesses'
  | 'races'
  | 'clusters'
  | 'problems'
  | 'otherProblems'
> {
  readonly models: readonly ModelCheck[];
  readonly proofs?: readonly ProofCheck[];
  readonly combinations?: readonly CombinationsCheck[];
  readonly harnesses?: readonly HarnessCheck[];
  readonly races?: readonly RacesCheck[];
  readonly clusters?: readonly ClusterCheck[];
  readonly problems: readonly RunProblem[];
}

export interface ModelCheck extends Omit<ModelReport, 'problems' | 'warnings'> {
  /** Why the model did not pass, with the most important reason first. */
  readonly problems: readonly Problem[];
  readonly warnings?: readonly Problem[];
  /** How its search ended, if models.json expects that, or if it is an error of the task. */
  readonly searchFailure?: Problem;
}

export interface ProofCheck extends VerifiedProof {
  /** In a proof's report, `problems` are only the obstacles other than obligations. */
  readonly failures: readonly Problem[];
}

export interface RacesCheck extends Omit<VerifiedRaces, 'problems' | 'warnings'> {
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
}

export type HarnessFacts = Omit<HarnessReport, 'problems'>;

type WithProblems<Facts> = Facts & { readonly problems: readonly Problem[] };
export type CombinationsCheck = WithProblems<CombinationsFacts>;
export type HarnessCheck = WithProblems<HarnessFacts>;
export type ClusterCheck = WithProblems<VerifiedCluster>;

/** A problem that is not in the result of a check, such as an error that stopped a task. */
export interface RunProblem {
  readonly problem: Problem;
  /** If absent, the problem may concern any. */
  readonly specDirectory?: string | undefined;
  /** Whether it is a finding about the project, rather than a check that could not run. */
  readonly isViolation?: boolean | undefined;
  readonly diagnostic?: Diagnostic | undefined;
  /** The wording of the JSON, if that is not the problem's text. */
  readonly jsonMessage?: string;
  /** The name of the JUnit case, if that is not the first line of the JSON's text. */
  readonly caseName?: string;
}

/** What only the HTML report draws, besides the counterexamples of the problems. */
export interface Drawings {
  readonly graphs: readonly GraphView[];
  readonly histories: readonly HistoryView[];
  readonly sample?: HistorySample | undefined;
}
