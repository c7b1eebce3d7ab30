/** Turns the result of a check into the outcome of a test, in any test runner. */
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import type { ReplayOutcome } from './replayBinding.ts';
import { replayEnding, replayText } from '../../report/replay/replayText.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import type { MutateReport } from '../../results/schemas/mutateReport.ts';
import { gapsText } from '../../report/text/conclusionText.ts';
import { fuzzEnding, fuzzText } from '../../report/text/fuzzText.ts';
import { mutateEnding, mutateText } from '../../report/text/mutateText.ts';
import { outcomeText } from '../../report/text/outcomeText.ts';
import type { Ending } from '../../report/outcomes/outcome.ts';
import { terminalText } from '../../report/text/terminalText.ts';
import type { VerifyResult } from './verify.ts';

type Report = ReplayOutcome['report'] | FuzzReport | MutateReport;

/**
 * Throws an error with the command's text report, unless the verdict of `verify`, `replayBinding`,
 * `mutateBinding` or `fuzzCluster` is `ok`. Otherwise it prints the gaps, and returns the result.
 * It rejects a promise at once, so that a test which forgets `await` cannot pass.
 */
export function assertOk<Result extends ReplayOutcome | Report | VerifyResult>(
  result: Result,
): Result {
  if (isVerifyResult(result)) {
    assertVerified(result);
    return result;
  }
  const {
    report = result as Report,
    exitCode = exitCodes.ok,
    warnings,
  } = Object(result) as Partial<ReplayOutcome>;
  const [subject, text, ending] = describe(report, warnings);
  if (report.verdict !== 'ok') {
    const code = exitCodes[report.verdict === 'unknown' ? 'inconclusive' : report.verdict];
    const message = outcomeText({ exitCode: code, report, text, ending, cases: [] }, true);
    throw new ConformanceError(terminalText(message).trimEnd());
  }
  // The report of a replay does not record an interruption that came after its last step.
  if (exitCode !== exitCodes.ok) throw new ConformanceError(`${subject} was interrupted`);
  const gaps = gapsText(report);
  if (gaps !== '') process.stderr.write(terminalText(`${subject}:\n${gaps}`));
  return result;
}

const isVerifyResult = (result: unknown): result is VerifyResult =>
  (Object(result) as Partial<VerifyResult>).report?.schema === 'bisim.verify.1';

function assertVerified({ report, text = report.problems.join('\n') }: VerifyResult): void {
  if (report.exitCode !== exitCodes.ok) throw new ConformanceError(text.trimEnd());
  process.stderr.write(text);
}

function describe(
  report: Report | undefined,
  warnings: ReplayOutcome['warnings'],
): [subject: string, text: string, ending: Ending] {
  if (report?.schema === 'bisim.replay.1')
    return [report.binding, replayText(report, true, warnings), replayEnding(report)];
  if (report?.schema === 'bisim.mutate.1')
    return [report.binding, mutateText(report, true), mutateEnding(report)];
  if (report?.schema === 'bisim.fuzz.1')
    return [report.cluster, fuzzText(report, true), fuzzEnding(report)];
  throw new TypeError(
    'assertOk needs the result of verify, replayBinding, mutateBinding or fuzzCluster: await that call',
  );
}
