/**
 * Implements `triad gameday --record`. A game day is a power-failure drill on a local region. Its
 * recording has two parts, which are both checked afterwards: the history of client calls for
 * linearizability, and the nodes' traces against the TLA+ spec.
 */
import { mkdirSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { getJava } from 'bisim';
import { createHistoryRecorder, linearizeFiles, operationText } from 'bisim/history';
import type { HistoryRecorder } from 'bisim/history';
import { validateRegion } from '../recorded/validateRegion.ts';
import type { Recording } from '../services/gameday/gameday.ts';
import type { RegisterCounts } from '../services/gameday/registers.ts';
import { formatNumber, formatCounts } from '../services/gameday/report.ts';
import type { RecordedCheck, Report } from '../services/gameday/report.ts';
import { BadConfig } from '../services/region/regionConfig.ts';

/**
 * The extension is not `.ndjson`, so that `triad validate` does not mistake the history for a trace
 * in the same folder.
 */
const historyFile = (folder: string): string => join(folder, 'history.jsonl');
const historyLimitMs = 600_000;

/**
 * Prepares the recording. Throws before the game day starts if Java, which the checks need, is
 * missing, or if the folder is not empty.
 */
export async function prepareRecording(folder: string): Promise<Recording & { close(): void }> {
  await getJava().catch((cause: Error) => {
    throw new BadConfig(`--record needs Java: ${cause.message}`, { cause });
  });
  const names = await readdir(folder).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return [];
    throw new BadConfig(`--record: ${cause.message}`, { cause });
  });
  if (names.length > 0) throw new BadConfig(`--record: ${folder} is not empty. Pass a new folder.`);
  // The history file is created at the first client call, because a region starts only in an empty
  // folder.
  let recorder: HistoryRecorder | undefined;
  const openRecorder = (): HistoryRecorder => {
    if (recorder !== undefined) return recorder;
    mkdirSync(folder, { recursive: true });
    return (recorder = createHistoryRecorder({ to: historyFile(folder) }));
  };
  return {
    folder,
    history: {
      invoke: (call) => openRecorder().invoke(call),
      return: (...result) => openRecorder().return(...result),
    },
    close: () => recorder?.close(),
  };
}

const unknownResult = (error: unknown) =>
  ({
    verdict: 'unknown',
    violations: [],
    checked: [],
    notChecked: [(error as Error).message],
  }) as const;

async function checkTraces(folder: string, signal: AbortSignal): Promise<RecordedCheck> {
  try {
    const { verdict, groups, checked, notChecked } = (await validateRegion(folder, { signal }))
      .report;
    const rejectedGroups = groups.filter((group) => group.verdict === 'rejected');
    const violations = rejectedGroups.map(({ group, reason }) => `group ${group}: ${reason}`);
    return { check: 'traces', verdict, violations, checked, notChecked, groups };
  } catch (error) {
    if (signal.aborted) throw error;
    return { check: 'traces', ...unknownResult(error) };
  }
}

async function checkHistory(
  folder: string,
  counts: RegisterCounts,
  signal: AbortSignal,
): Promise<RecordedCheck> {
  try {
    const options = { model: 'kv', limitMs: historyLimitMs, signal, gaps: {} };
    const result = await linearizeFiles([historyFile(folder)], options);
    const { verdict, operations, reason = '', operationsInvolved = [] } = result;
    const { keys, requests, failedConditions, retries, unknownOutcomes } = counts;
    const coverageLines = [
      `${formatNumber(operations)} calls on ${keys} keys: ${formatCounts(requests)}`,
      `failed conditions: ${formatNumber(failedConditions)}; retries: ${formatNumber(retries)}; unknown outcomes: ${formatNumber(unknownOutcomes)}`,
    ];
    const violationText = [reason, ...operationsInvolved.map((each) => operationText(each))].join(
      '; ',
    );
    return {
      check: 'histories',
      verdict,
      violations: verdict === 'violation' ? [violationText] : [],
      checked: verdict === 'unknown' ? [] : coverageLines,
      notChecked: [
        ...(verdict === 'unknown' ? [reason] : []),
        ...(unknownOutcomes === 0
          ? ['retries of writes with an unknown outcome, because no write had an unknown outcome']
          : []),
        'the orders and bank workloads, which have their own checks; Scan; eventually consistent reads',
      ],
    };
  } catch (error) {
    if (signal.aborted) throw error;
    return { check: 'histories', ...unknownResult(error) };
  }
}

/** Adds the verdicts of both checkers to the report of a region that has stopped. */
export async function withRecordedChecks(
  report: Report,
  folder: string,
  signal: AbortSignal,
): Promise<Report> {
  const checks: RecordedCheck[] = [];
  try {
    checks.push(await checkHistory(folder, report.traffic.registers!, signal));
    checks.push(await checkTraces(folder, signal));
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  const violationCount = checks.flatMap((check) => check.violations).length;
  const didAllChecksPass = checks.every(({ verdict }) => verdict === 'ok');
  const checkVerdict = signal.aborted
    ? 'interrupted'
    : didAllChecksPass
      ? 'passed'
      : 'inconclusive';
  return {
    ...report,
    verdict:
      violationCount > 0 ? 'failed' : report.verdict === 'passed' ? checkVerdict : report.verdict,
    violations: report.violations + violationCount,
    recorded: { folder, checks },
  };
}
