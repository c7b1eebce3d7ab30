/**
 * Plans a rolling upgrade or rollback: whether the target version may replace those that a region
 * runs, in which order, and which process may be stopped now. The functions are pure.
 *
 * Storage formats are numbered in the order of their release, and a program's `reads` is the newest
 * format that it can read. A node "pins" a format before using it, and from then on refuses to run
 * a program that cannot read it.
 */
import { start, stop } from '../../protocol/deployment.ts';
import type { FormatState } from '../../protocol/deployment.ts';
import { describeFormat } from '../region/formats.ts';
import type { Program } from '../region/formats.ts';
import { describeIfTooOld, isLaterVersion, tooOldRemedy } from '../region/releases.ts';
import type { Survey, SurveyedProcess } from './survey.ts';

export interface UpgradePlan {
  readonly region: string;
  /** The version to deploy. */
  readonly target: Program;
  /**
   * `go` means that the process `next` may be replaced now. `stopped` means that no node is
   * running, so all may be replaced at once.
   */
  readonly verdict: 'go' | 'wait' | 'done' | 'stopped' | 'refused';
  /** For `go` and `wait`, the process to replace next. */
  readonly next?: string;
  /** The reasons for `wait` or `refused`. */
  readonly reasons: readonly string[];
  /** The newest format that may have been written, according to the nodes. */
  readonly inUse: number;
  /** A rollback needs a version that reads this format. */
  readonly backTo: number;
  /** The processes that do not run the target yet, in the order in which to replace them. */
  readonly order: readonly string[];
  readonly processes: readonly SurveyedProcess[];
}

/**
 * The control plane comes last, because it starts operations that earlier endpoints do not
 * understand, such as splits.
 */
const upgradeOrder: readonly SurveyedProcess['role'][] = [
  'node',
  'metadata',
  'endpoint',
  'control',
];
const reasonsMax = 8;
const poweredOffHint =
  'if you switched a machine off, start it with the target version; ' +
  'meanwhile, use --next to check a service';

const isRunning = ({ state }: SurveyedProcess): boolean => state === 'ready' || state === 'unready';

function runsTarget({ state, version, reads }: SurveyedProcess, target: Program): boolean {
  // The version is not known if nothing listens at the address (`silent`) or the query failed.
  if (state === 'silent' || state === 'unknown') return false;
  return version === target.version && reads === target.reads;
}

/**
 * Whether the target is older than a running process. The version decides only if both read the
 * same formats.
 */
const isRollback = ({ processes }: Survey, target: Program): boolean =>
  processes.some(({ reads = 0, version }) => {
    if (reads !== target.reads) return reads > target.reads;
    return version !== undefined && isLaterVersion(version, target.version);
  });

function replacementOrder(survey: Survey, target: Program): readonly SurveyedProcess[] {
  const { processes, status } = survey;
  const isReversed = isRollback(survey, target);
  const rank = ({ role }: SurveyedProcess): number =>
    (isReversed ? -1 : 1) * upgradeOrder.indexOf(role);
  const ledGroupCount = ({ name }: SurveyedProcess): number =>
    status.nodes.find(({ node }) => node === name)?.leads ?? 0;
  // A node that is down or not ready goes first, because it is missed least. Next is the one with
  // the fewest groups to hand over.
  const weight = (surveyed: SurveyedProcess): number =>
    surveyed.state === 'ready' ? ledGroupCount(surveyed) : -1;
  return processes
    .filter((surveyed) => !runsTarget(surveyed, target))
    .sort((a, b) => rank(a) - rank(b) || weight(a) - weight(b));
}

/** Returns undefined if the process is ready. */
function whyNotReady({ name, state, reasons = [] }: SurveyedProcess): string | undefined {
  if (state === 'ready') return undefined;
  if (state === 'unready') return `${name} is not ready: ${reasons.join('; ')}`;
  if (state === 'unknown')
    return `${name} may be running but cannot be queried: ${reasons.join('; ')}`;
  return `${name} does not answer`;
}

const notReadyReasons = (processes: readonly SurveyedProcess[]): readonly string[] =>
  processes.flatMap((surveyed) => whyNotReady(surveyed) ?? []).slice(0, reasonsMax);

/**
 * Returns why another node cannot be relied on while the node `stoppingNode` is stopped, or undefined if
 * it can.
 */
function whyUnreliable(
  other: SurveyedProcess,
  { status }: Survey,
  stoppingNode: string,
): string | undefined {
  if (other.state !== 'ready') return whyNotReady(other);
  const { name, peers } = other;
  for (const { group, leader, members } of status.groups) {
    const member = members.find(({ node }) => node === name);
    if (member === undefined || !members.some(({ node }) => node === stoppingNode)) continue;
    if (leader === '') return `group ${group} has no leader`;
    if (member.phase === 'down' || member.phase === 'damaged')
      return `${name} has no complete replica of group ${group}`;
    // The node to be stopped may be the only link between two others.
    const remainingNodes = members.map(({ node }) => node).filter((node) => node !== stoppingNode);
    const disconnected = remainingNodes.find(
      (node) => node !== name && peers?.includes(node) === false,
    );
    if (disconnected !== undefined) return `${name} has no connection to ${disconnected}`;
  }
  return undefined;
}

/** Returns an empty list if the process may be stopped now. */
function reasonsToWait(next: SurveyedProcess, survey: Survey, inUse: number): readonly string[] {
  if (next.state === 'unknown') return notReadyReasons([next]);
  if (next.role !== 'node' || !isRunning(next)) return [];
  // The other nodes already reject this node, and are not ready for as long as it keeps connecting.
  if ((next.reads ?? inUse) < inUse) return [];
  const others = survey.processes.filter(({ role, name }) => role === 'node' && name !== next.name);
  const reasons = others.map((other) => whyUnreliable(other, survey, next.name));
  if (stop(reasons.map((why) => why === undefined))) return [];
  return [...new Set(reasons.flatMap((why) => why ?? []))].slice(0, reasonsMax);
}

/** Returns an empty list if the target may run beside every running process, and on the data. */
function reasonsToRefuse(
  { processes }: Survey,
  target: Program,
  formats: FormatState,
): readonly string[] {
  const tooOld = processes
    .filter(isRunning)
    .flatMap(({ name, version }) => describeIfTooOld(name, version) ?? []);
  if (tooOld.length > 0) return [...tooOld.slice(0, reasonsMax), `${tooOldRemedy}.`];
  if (start(formats, { reads: target.reads, others: [] }) !== undefined) return [];
  const pinningNodes = processes
    .filter(({ pinned }) => pinned === formats.pinned)
    .map(({ name }) => name);
  return [
    `${describeFormat(formats.pinned)} is pinned on ${pinningNodes.join(', ')}, but the target ` +
      `version only reads up to ${describeFormat(target.reads)}`,
  ];
}

/** `requestedNext` names the process to stop next, regardless of the version that it runs. */
export function upgradePlan(survey: Survey, target: Program, requestedNext?: string): UpgradePlan {
  const inUse = Math.max(0, ...survey.processes.map((surveyed) => surveyed.inUse ?? 0));
  const highestPinnedFormat = Math.max(
    0,
    ...survey.processes.map((surveyed) => surveyed.pinned ?? 0),
  );
  // A node pins a format before using it, which rules out versions that cannot read it. The other
  // nodes pin the same format a moment later, so the highest pin applies to the whole region.
  const refusals = reasonsToRefuse(survey, target, { pinned: highestPinnedFormat, inUse });
  const order = refusals.length === 0 ? replacementOrder(survey, target) : [];
  const { processes } = survey;
  const common = {
    region: survey.status.region,
    target,
    inUse,
    backTo: highestPinnedFormat,
    processes,
  };
  const plan = { ...common, order: order.map(({ name }) => name), reasons: [] };
  if (refusals.length > 0) return { ...plan, verdict: 'refused', reasons: refusals };
  const nodes = processes.filter(({ role }) => role === 'node');
  if (nodes.every(({ state }) => state === 'stopped'))
    return { ...plan, verdict: 'stopped', order: [] };
  const unknownNodes = nodes.filter(({ state }) => state === 'unknown');
  // A node in an unknown state may have pinned any format. That does not matter when only a service
  // (a process other than a node) is being upgraded.
  const isService = processes.some(({ name, role }) => name === requestedNext && role !== 'node');
  if (unknownNodes.length > 0 && !(isService && !isRollback(survey, target)))
    return {
      ...plan,
      verdict: 'wait',
      reasons: [...notReadyReasons(unknownNodes), poweredOffHint],
    };
  if (!nodes.some(isRunning))
    return {
      ...plan,
      verdict: 'wait',
      reasons: ['no node answers, and some data folders are not on this machine'],
    };
  const next =
    requestedNext === undefined ? order[0] : processes.find(({ name }) => name === requestedNext);
  if (next === undefined) {
    const notReady = notReadyReasons(processes);
    return { ...plan, verdict: notReady.length === 0 ? 'done' : 'wait', reasons: notReady };
  }
  const reasons = reasonsToWait(next, survey, inUse);
  return { ...plan, verdict: reasons.length === 0 ? 'go' : 'wait', next: next.name, reasons };
}
