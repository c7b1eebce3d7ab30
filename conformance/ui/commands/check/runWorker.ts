/** Implements `bisim worker HOST`, which joins a distributed search and works until it finishes. */
import { machine } from '../../../base/limits/machine.ts';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import type { ProgressSink } from '../../../report/text/progress.ts';
import type { WorkerReport } from '../../../results/schemas/workerReport.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { joinServer, portDefault } from '../../../tla/tlc/distributed.ts';
import { getJar } from '../../../tla/tlc/jar.ts';
import type { WorkerFlags } from '../worker.ts';
import { defaultMemoryMb } from './oneModel.ts';
import { quoting, type Problem } from '../../../results/problem.ts';

const defaultTimeoutSeconds = defaultLimits.searchTimeoutMs / 1_000;
/** TLC prints this repeatedly while it waits for the server, so repeats are suppressed. */
const waitingPattern = /unreachable|not ready yet/;

/** TLC exits with 0 even after these errors. */
const failurePattern = /^Error: (?:TLC threw an unexpected exception|Failed to start worker)/;

/** Accepts only a host name or address, so that Java cannot mistake the argument for an option. */
export function requireHost(host: string): string {
  if (/^[A-Za-z0-9:][A-Za-z0-9.:-]*$/.test(host)) return host;
  throw new UsageError(
    'no-host',
    `${JSON.stringify(host)} is not a valid host name`,
    'Give the name or address of the machine on which bisim check --distributed runs.',
  );
}

export async function runWorker(
  host: string,
  flags: WorkerFlags,
  { signal, progress }: { signal: AbortSignal; progress: ProgressSink },
): Promise<Outcome> {
  const threads =
    flags.workers === undefined || flags.workers === 'auto' ? machine().cores : flags.workers;
  const port = flags.port ?? portDefault;
  const jar = await getJar({ signal, ...(flags.jar === undefined ? {} : { jar: flags.jar }) });
  let lastLine = '';
  let hasFailed = false;
  const run = await joinServer({
    host: requireHost(host),
    port,
    threads,
    jar,
    signal,
    memoryMb: flags.memory ?? defaultMemoryMb(),
    timeoutMs: (flags.timeout ?? defaultTimeoutSeconds) * 1000,
    onStatus(text) {
      for (const line of text.split('\n').filter((each) => each.trim() !== '')) {
        hasFailed ||= failurePattern.test(line);
        if (line !== lastLine && !(waitingPattern.test(line) && waitingPattern.test(lastLine))) {
          progress.write(`${line}\n`);
        }
        lastLine = line;
      }
    },
  });
  const { seconds } = run;
  const verdict = verdictOf(run.end, hasFailed ? undefined : run.exitCode, signal.aborted);
  const message = run.stderr.trim().split('\n').at(-1) || lastLine;
  const report: WorkerReport = {
    schema: 'bisim.worker.1',
    verdict,
    host,
    port,
    threads,
    jar: jar.path,
    message,
    seconds,
  };
  return buildOutcome(report);
}

function buildOutcome(report: WorkerReport): Outcome {
  const { verdict, host, port, seconds } = report;
  const message = {
    ok: 'the search is done; bisim check has its verdict',
    unknown: 'the time limit was reached',
    interrupted: 'interrupted',
    error: `the worker failed: ${report.message}`,
  }[verdict];
  const next = `Make sure that bisim check --distributed runs on ${host}:${port}, and run again.`;
  const problem: Problem = {
    kind: verdict,
    severity: 'error',
    ...quoting(message),
    places: [],
    next: [next],
  };
  const result: ReportCase = {
    group: 'worker',
    name: `${host}:${port}`,
    verdict: verdict === 'ok' ? 'passed' : 'error',
    seconds,
    ...(verdict === 'ok' ? { message } : { problems: [problem] }),
  };
  const ending = { summary: message, ...(verdict !== 'ok' && { next }) };
  return { exitCode: exitCodeByVerdict[verdict], report, text: '', ending, cases: [result] };
}

const exitCodeByVerdict = {
  ok: exitCodes.ok,
  unknown: exitCodes.inconclusive,
  error: exitCodes.environment,
  interrupted: exitCodes.interrupted,
} as const;

function verdictOf(
  endReason: string,
  exitCode: number | undefined,
  interrupted: boolean,
): WorkerReport['verdict'] {
  if (interrupted) return 'interrupted';
  if (endReason !== 'exited') return 'unknown';
  return exitCode === 0 ? 'ok' : 'error';
}
