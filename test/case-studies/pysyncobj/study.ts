/** Fuzzes released versions of PySyncObj, and checks that each failure is the expected bug. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import {
  fuzzReportSchema,
  type FuzzFailure,
  type FuzzReport,
} from '../../../conformance/results/schemas/fuzzReport.ts';

type ScheduleEvent = FuzzFailure['schedule']['events'][number];

/** An event of a shrunk schedule, with the integer fields of its node's view before and after it. */
interface Step {
  readonly text: string;
  readonly before: Readonly<Record<string, number>>;
  readonly after: Readonly<Record<string, number>>;
}

export interface ClusterBug {
  readonly name: string;
  readonly version: string;
  /** The options of adapter.py. */
  readonly options: readonly string[];
  /** The failures that would hide this one: other bugs, and milder effects of the same bug. */
  readonly waive: readonly string[];
  readonly rule: string;
  /** Recognizes the faulty step, so that another bug that breaks the same rule does not count. */
  isCause(step: Step, steps: readonly Step[]): boolean;
  /** The scenario of reproduce.py that shows the bug without Bisim. */
  readonly scenario?: string;
}

/** The budget of a search, which takes about 60 CPU seconds. */
const eventsMax = 180_000;
const shrunkEventsMax = 40;
/** More repeats of one rejection than healing has elections, each of which may cause one. */
const repeatsOfLivelock = 50;

const falls = ({ before, after }: Step, field: string): boolean => after[field]! < before[field]!;
const rises = ({ before, after }: Step, field: string): boolean => after[field]! > before[field]!;
const isAcknowledgement = ({ text }: Step): boolean => text.includes("'success': True");

export const clusterBugs: readonly ClusterBug[] = [
  {
    name: 'issue-166',
    version: '0.3.11',
    options: [],
    waive: ['CommitsOwnTerm'],
    rule: 'CommitGrows',
    isCause: (step) =>
      falls(step, 'commit') && step.text.includes(`'commit_index': ${step.after['commit']},`),
  },
  {
    name: 'issue-167',
    version: '0.3.11',
    options: ['match'],
    waive: ['CommitGrows', 'CommitsOwnTerm'],
    rule: 'MatchGrows',
    isCause: (step) =>
      isAcknowledgement(step) && ['a', 'b', 'c'].some((peer) => falls(step, `"${peer}"`)),
  },
  {
    name: 'issue-169',
    version: '0.3.11',
    options: [],
    waive: ['CommitGrows'],
    rule: 'CommitsOwnTerm',
    // The leader's own first entry is its last or an earlier one, and remains uncommitted.
    isCause: (step) =>
      isAcknowledgement(step) &&
      rises(step, 'commit') &&
      step.after['commit']! < step.after['last']!,
  },
  {
    name: 'issue-202',
    version: '0.3.12',
    options: ['restart'],
    waive: [],
    rule: 'TermGrows',
    isCause: (step) =>
      step.text === 'crashes and restarts' && falls(step, 'term') && step.after['term'] === 0,
  },
  {
    name: 'snapshot-chunk',
    version: '0.3.17',
    options: ['compact'],
    waive: ['OnQuorum', 'CommitGrows', 'AppliedGrows'],
    rule: 'Agreement',
    // A chunk is a tuple of its data, whether it is the first, and whether it is the last.
    isCause: (step) => /'serialized': .*True, False\)/.test(step.text) && rises(step, 'commit'),
    scenario: 'snapshot_chunk',
  },
  {
    name: 'resent-batch',
    version: '0.3.17',
    options: ['batch'],
    waive: ['CommitGrows', 'progress'],
    rule: 'OnQuorum',
    isCause: (step) =>
      step.text.includes("'entries': [(") && falls(step, 'last') && !rises(step, 'term'),
    scenario: 'resent_batch',
  },
  {
    name: 'late-snapshot',
    version: '0.3.17',
    options: ['compact'],
    waive: ['Agreement', 'CommitGrows', 'AppliedGrows'],
    rule: 'OnQuorum',
    isCause: (step) => /'serialized': .*False, True\)/.test(step.text) && falls(step, 'last'),
    scenario: 'late_snapshot',
  },
  {
    name: 'stuck-follower',
    version: '0.3.17',
    options: ['batch'],
    waive: ['OnQuorum', 'CommitGrows'],
    rule: 'progress',
    isCause: ({ text }, steps) =>
      text.includes("'reset': True") &&
      steps.filter((step) => step.text === text).length >= repeatsOfLivelock,
    scenario: 'stuck_follower',
  },
];

const cwd = import.meta.dirname;
const cli = join(cwd, '../../../dist/conformance/cli.js');

/** Installs a version from PyPI if necessary, and returns its folder relative to this one. */
async function install(version: string): Promise<string> {
  const folder = `.bisim/pysyncobj-${version}`;
  const pip = ['-m', 'pip', 'install', '--no-deps', '--target', folder, `pysyncobj==${version}`];
  if (!existsSync(join(cwd, folder, 'pysyncobj'))) await execa('python3', pip, { cwd });
  return folder;
}

async function fuzz(
  version: string,
  options: readonly string[],
  flags: readonly string[],
): Promise<FuzzReport> {
  const adapter = ['python3 -B adapter.py', await install(version), ...options].join(' ');
  const args = [cli, 'fuzz', '--exec', adapter, ...flags, '--json'];
  const { exitCode, stdout, stderr } = await execa(process.execPath, args, { cwd, reject: false });
  const report = fuzzReportSchema.safeParse(stdout.startsWith('{') && JSON.parse(stdout)).data;
  if (report === undefined) throw new Error(`exit code ${exitCode}\n${stdout}${stderr}`);
  return report;
}

/** An event's result lists the changed fields, as `commit = 3` or `match = {"b":2}`. */
function stepsOf(events: readonly ScheduleEvent[]): Step[] {
  const initial = { term: 0, commit: 1, last: 1 };
  const fieldsByLane = new Map<number, Step['after']>();
  return events.map(({ lane, text, result = '' }) => {
    const before = fieldsByLane.get(lane) ?? initial;
    const after: Record<string, number> = { ...before };
    for (const [, field, value] of result.matchAll(/(\w+|"[abc]")(?: = |:)(\d+)/g))
      after[field!] = Number(value);
    fieldsByLane.set(lane, after);
    return { text, before, after };
  });
}

/** Returns how a failure differs from the bug, or undefined if it is that bug and is short. */
export function mismatchOf(bug: ClusterBug, failure: FuzzFailure | undefined): string | undefined {
  if (failure === undefined) return `no failure in ${eventsMax} events`;
  const { name, events, notes, schedule } = failure;
  if (name !== bug.rule) return `${name} failed instead of ${bug.rule}`;
  const doubt = notes.find((note) => !note.includes('healed network'));
  if (doubt !== undefined) return doubt;
  const steps = stepsOf(schedule.events);
  if (!steps.some((step) => bug.isCause(step, steps)))
    return `${name} failed for another reason:\n${schedule.events.map(({ text }) => text).join('\n')}`;
  return events > shrunkEventsMax ? `the schedule still has ${events} events` : undefined;
}

export async function checkFindsBug(bug: ClusterBug, seed: number): Promise<string | undefined> {
  const waivers = bug.waive.flatMap((name) => ['--waive', name]);
  const flags = ['--seed', `${seed}`, '--steps', `${eventsMax}`, ...waivers];
  return mismatchOf(bug, (await fuzz(bug.version, bug.options, flags)).failure);
}

/** Without small batches and compaction, the last release has no known bug, so any failure is a false alarm. */
export async function checkRaisesNoAlarm(seed: number): Promise<string | undefined> {
  const flags = ['--seed', `${seed}`, '--steps', '30000'];
  const { verdict, reason, failure } = await fuzz('0.3.17', ['match'], flags);
  return verdict === 'ok' ? undefined : `${verdict}: ${failure?.summary ?? reason}`;
}

export async function checkReproduces(bug: ClusterBug): Promise<string | undefined> {
  const args = ['-B', 'reproduce.py', await install(bug.version), bug.scenario!];
  const { exitCode, stderr } = await execa('python3', args, { cwd, reject: false });
  // A script that crashes also exits with 1, so only the failed assertion demonstrates the bug.
  const isShown = /^AssertionError: acknowledged .* but a replica lacks/m.test(stderr);
  return isShown ? undefined : `exit code ${exitCode}: python3 ${args.join(' ')}\n${stderr}`;
}
