/**
 * Sends a command's outcome to its reporters (output formats): one on stdout, and any number that
 * write files. Under GitHub Actions, annotations go to stderr, which the runner also reads, so that
 * stdout has the same content as anywhere else.
 *
 * Invariants:
 * - At most one reporter writes to stdout.
 * - A file that cannot be written does not stop the other reporters.
 * - Formats that end with the exit code are written last, so that they have the final one.
 */
import { channel } from 'node:diagnostics_channel';
import { resolve } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { outcomeText } from '../../report/text/outcomeText.ts';
import { usesColour, type ProgressSink as Sink } from '../../report/text/progress.ts';
import { terminalJson, terminalText } from '../../report/text/terminalText.ts';

const reporterKinds = ['text', 'json', 'junit', 'github', 'html', 'editor', 'lcov'] as const;

export interface Reporter {
  readonly kind: (typeof reporterKinds)[number];
  /** If absent, the reporter writes to stdout. */
  readonly file?: string;
}

/** Parses `kind` or `kind=FILE`. */
export function parseReporter(text: string): Reporter {
  const [kind = '', ...rest] = text.split('=');
  const knownKind = reporterKinds.find((name) => name === kind);
  const advice = `Use one of ${reporterKinds.join(', ')}.`;
  if (knownKind === undefined) {
    throw new UsageError('no-reporter', `unknown reporter ${kind}`, advice);
  }
  if (rest.length === 0) return { kind: knownKind };
  const file = rest.join('=');
  if (file === '') {
    const fileAdvice = `Use --reporter ${knownKind}=FILE.`;
    throw new UsageError('no-file', `${text} is missing a file name`, fileAdvice);
  }
  return { kind: knownKind, file };
}

/**
 * Rejects reporters with conflicting destinations. Call it before the run, so that it fails fast.
 */
export function checkReporters(reporters: readonly Reporter[]): void {
  const stdoutReporters = reporters.filter(({ file }) => file === undefined);
  if (stdoutReporters.length > 1) {
    throw new UsageError(
      'reporters',
      `${stdoutReporters.map(({ kind }) => kind).join(' and ')} would both print on stdout`,
      'Give all but one a file: --reporter junit=FILE.',
    );
  }
  const files = reporters.flatMap(({ file }) => (file === undefined ? [] : [resolve(file)]));
  const duplicate = files.find((file, index) => files.indexOf(file) < index);
  if (duplicate === undefined) return;
  throw new UsageError(
    'reporters',
    `two reporters would write ${duplicate}`,
    'Use a different file for each reporter.',
  );
}

export interface Sinks {
  readonly stdout: Sink;
  readonly stderr?: Sink | undefined;
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

/** Lets a test try every reporter on a run, without the flags that would change that run's output. */
const printedOutcomes = channel('bisim:outcome');

const endsWithExitCode = ({ kind }: Reporter): boolean => kind === 'text' || kind === 'editor';

/** Returns the outcome's exit code, or 3 if the run passed but a file could not be written. */
export async function printOutcome(
  outcome: Outcome,
  reporters: readonly Reporter[],
  { stdout, stderr, environment = {} }: Sinks,
  { verbose = false, isWatching = false } = {},
): Promise<number> {
  checkReporters(reporters);
  printedOutcomes.publish(outcome);
  let final = outcome;
  const textFor = (sink?: Sink): string => {
    const hasColour = sink !== undefined && usesColour({ sink, environment });
    return outcomeText(final, verbose, { hasColour, isWatching, environment });
  };
  const onWriteError = (error: unknown): void => {
    if (!(error instanceof EnvironmentError)) throw error;
    stderr?.write(terminalText(`bisim: ${error.message}\nnext: ${error.next}\n`));
    if (outcome.exitCode !== exitCodes.ok) return;
    const summary = 'the run found no failure, but a report could not be written';
    const ending = outcome.ending && { ending: { ...outcome.ending, summary, next: error.next } };
    final = { ...outcome, ...ending, exitCode: exitCodes.environment };
  };
  const data = outcome.stdout && terminalText(outcome.stdout);
  const format = (kind: Exclude<Reporter['kind'], 'text'>): Promise<string> =>
    render(kind === 'editor' ? final : outcome, kind, environment);
  const save = async ({ kind, file }: Reporter): Promise<void> => {
    if (file === undefined) return;
    const content = kind === 'text' ? data || textFor() : await format(kind);
    (await import('../../base/io/reportFile.ts')).writeReport(file, content);
  };
  try {
    for (const each of reporters) if (!endsWithExitCode(each)) await save(each).catch(onWriteError);
    await reportToGithubActions(outcome, reporters, { stderr, environment }).catch(onWriteError);
    for (const each of reporters) if (endsWithExitCode(each)) await save(each).catch(onWriteError);
  } finally {
    const kind = reporters.find(({ file }) => file === undefined)?.kind ?? 'text';
    if (kind === 'text') stdout.write(data ?? textFor(stdout));
    else stdout.write(await format(kind));
    if (data !== undefined) stderr?.write(textFor(stderr));
  }
  return final.exitCode;
}

/**
 * Writes the annotations and job summary of GitHub Actions, even if the user did not request them.
 */
async function reportToGithubActions(
  outcome: Outcome,
  reporters: readonly Reporter[],
  { stderr, environment = {} }: Omit<Sinks, 'stdout'>,
): Promise<void> {
  const isRequested = reporters.some(({ kind }) => kind === 'github');
  const inActions = environment['GITHUB_ACTIONS'] === 'true';
  if (inActions && !isRequested) stderr?.write(await render(outcome, 'github', environment));
  const summary = environment['GITHUB_STEP_SUMMARY'] ?? '';
  if (summary === '' || (!inActions && !isRequested)) return;
  const { githubSummary } = await import('./github.ts');
  const { appendReport } = await import('../../base/io/reportFile.ts');
  appendReport(summary, githubSummary(outcome));
}

// Each reporter is loaded on demand, because most runs only print text.
async function render(
  outcome: Outcome,
  kind: Exclude<Reporter['kind'], 'text'>,
  environment: NonNullable<Sinks['environment']>,
): Promise<string> {
  switch (kind) {
    case 'json': {
      const { jsonReport } = await import('../../report/outcomes/jsonReport.ts');
      return `${terminalJson(jsonReport(outcome))}\n`;
    }
    case 'junit':
      return (await import('./junit.ts')).formatJunit(outcome);
    case 'github':
      return (await import('./github.ts')).githubAnnotations(outcome, {
        cwd: process.cwd(),
        environment,
      });
    case 'editor':
      return (await import('./editor.ts')).editorProblems(outcome);
    case 'lcov':
      return (await import('./lcov.ts')).formatLcov(outcome.report);
    case 'html':
      return (await import('./html/htmlReport.ts')).htmlReport(outcome);
  }
}
