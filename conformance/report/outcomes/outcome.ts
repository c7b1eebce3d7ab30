/**
 * The result of a command, in the form that every reporter consumes: the JSON object, the text, the
 * individual cases that JUnit and GitHub annotations list, and the sections of the HTML page.
 */
import type { Problem } from '../../results/problem.ts';
import type { Concluded } from '../text/conclusionText.ts';
import type { ReportPage } from '../views/reportPage.ts';
import type { ReportVerdict } from '../../results/status.ts';

/** One item that was checked, such as a model, a tour, a trace, a history or a mutant. */
export interface ReportCase {
  /** The model, binding or file that the case belongs to. */
  readonly group: string;
  readonly name: string;
  readonly verdict: 'passed' | 'failed' | 'error' | 'skipped';
  /** The case is an error only because another case did not pass. */
  readonly isBlocked?: boolean;
  readonly seconds?: number;
  /** Why the case did not pass, with the most important reason first, and its warnings. */
  readonly problems?: readonly Problem[];
  /** One line about a case without an error, such as why it was skipped. */
  readonly message?: string;
  /** What a case without an error has to say, after its `message`. */
  readonly output?: string;
  /** Locates the problems that have no place. Relative to the working directory. */
  readonly file?: string;
}

/** What a check contributes to the end of its text, which report/text/outcomeText.ts writes. */
export interface Ending {
  /** What failed or, if nothing did, what was checked. It has no verdict of its own. */
  readonly summary: string;
  /** What the user should do, unless the gaps say so. */
  readonly next?: string | readonly string[] | undefined;
  /** The command that reproduces the failure. */
  readonly repeat?: string | readonly string[] | undefined;
  /** The lines with the commands that open the failures in the explorer. */
  readonly explore?: string;
  /** The title of the only failure whose `explore` line is printed. */
  readonly explored?: string | undefined;
  /** The claims and gaps to list, if the text already shows some of the report's. */
  readonly listed?: Concluded;
}

export interface Outcome {
  readonly exitCode: number;
  /** The command describes another run, so its own success is no verdict. */
  readonly isExplanation?: boolean;
  /**
   * The object that --json prints. `schema` is "bisim.<command>.<version>". JUnit, GitHub and HTML
   * reports list its claims and gaps, so no case or page repeats them.
   */
  readonly report: { readonly schema: string; readonly verdict: ReportVerdict } & Concluded;
  /** What the command found or produced. It is empty, or ends with a newline. */
  readonly text: string;
  /** Data for another program. If present, even if empty, the text goes to stderr instead. */
  readonly stdout?: string;
  /** Absent if the command checks nothing. */
  readonly ending?: Ending;
  readonly cases: readonly ReportCase[];
  /** The content of the HTML report. If it is absent, the report lists only the cases. */
  readonly page?: ReportPage;
}
