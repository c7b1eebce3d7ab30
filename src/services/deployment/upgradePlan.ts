/**
 * Plans a rolling upgrade or rollback: whether the target version may replace those that a region
 * runs, in which order, and which process may be stopped now. The functions are pure.
 */
import { start, stop } from '../../protocol/deployment.ts';
import { formatText } from '../region/formats.ts';
import type { Program } from '../region/formats.ts';
import type { Survey, Surveyed } from './survey.ts';

export interface UpgradePlan {
  readonly region: string;
  /**
   * The version to deploy. Without `version`, it stands for any release that reads formats up to
   * `reads`.
   */
  readonly target: Pick<Program, 'reads'> & Partial<Program>;
  /** `stopped` means that no node is running, so all may be replaced at once. */
  readonly verdict: 'go' | 'wait' | 'done' | 'stopped' | 'refused';
  /** For `go` and `wait`, the process to replace next. */
  readonly next?: string;
  /** The reasons for `wait` or `refused`. */
  readonly reasons: readonly string[];
  /** The newest format that may have been written, according to the nodes. */
  readonly inUse: number;
  /** The region can be rolled back to any version that reads this format. */
  readonly backTo: number;
  /** The processes that do not run the target yet, in the order in which to replace them. */
  readonly order: readonly string[];
  readonly processes: readonly Surveyed[];
}

/**
 * The control plane comes last, because it starts operations that earlier endpoints do not
 * understand, such as splits.
 */
const roles: readonly Surveyed['role'][] = ['node', 'metadata', 'endpoint', 'control'];
const reasonsMax = 8;
const ifItIsOff =
  'if you switched a machine off, start it with the target version; ' +
  'meanwhile, use --next to check a service';

const isRunning = ({ state }: Surveyed): boolean => state === 'ready' || state === 'unready';

function runs({ state, version, reads }: Surveyed, target: UpgradePlan['target']): boolean {
  if (state === 'silent' || state === 'unknown') return false;
  if (target.version !== undefined) return version === target.version && reads === target.reads;
  // In early releases, only the nodes report which formats they read.
  return reads === target.reads || (reads === undefined && version === undefined);
}

/** Compares by semantic version precedence, in which a prerelease comes before its release. */
function isLaterVersion(version: string, other: string): boolean {
  const partsOf = (text: string): readonly string[] => /^([^-+]*)-?([^+]*)/.exec(text)!.slice(1);
  const compare = (a = '', b = ''): number => a.localeCompare(b, 'en', { numeric: true });
  const [release, prerelease] = partsOf(version);
  const [otherRelease, otherPrerelease] = partsOf(other);
  if (release !== otherRelease) return compare(release, otherRelease) > 0;
  return otherPrerelease !== '' && (prerelease === '' || compare(prerelease, otherPrerelease) > 0);
}

/**
 * Whether the target is older than a running process. The version decides only if both read the
 * same formats.
 */
const goesBack = ({ processes }: Survey, target: UpgradePlan['target']): boolean =>
  processes.some(({ reads = 0, version }) => {
    if (reads !== target.reads) return reads > target.reads;
    if (version === undefined || target.version === undefined) return false;
    return isLaterVersion(version, target.version);
  });

function orderOf(survey: Survey, target: UpgradePlan['target']): readonly Surveyed[] {
  const { processes, status } = survey;
  const isBack = goesBack(survey, target);
  const rank = ({ role }: Surveyed): number => (isBack ? -1 : 1) * roles.indexOf(role);
  const leads = ({ name }: Surveyed): number =>
    status.nodes.find(({ node }) => node === name)?.leads ?? 0;
  // A node that is down or not ready goes first, because it is missed least. Next is the one with
  // the fewest groups to hand over.
  const weight = (each: Surveyed): number => (each.state === 'ready' ? leads(each) : -1);
  return processes
    .filter((each) => !runs(each, target))
    .sort((a, b) => rank(a) - rank(b) || weight(a) - weight(b));
}

/** Returns undefined if the process is ready. */
function whyNotReady({ name, state, reasons = [] }: Surveyed): string | undefined {
  if (state === 'ready') return undefined;
  if (state === 'unready') return `${name} is not ready: ${reasons.join('; ')}`;
  if (state === 'unknown')
    return `${name} may be running but cannot be queried: ${reasons.join('; ')}`;
  return `${name} does not answer`;
}

const reasonsOf = (processes: readonly Surveyed[]): readonly string[] =>
  processes.flatMap((each) => whyNotReady(each) ?? []).slice(0, reasonsMax);

/**
 * Returns why another node cannot be relied on while the node `going` is stopped, or undefined if
 * it can.
 */
function whyNotUp(other: Surveyed, { status }: Survey, going: string): string | undefined {
  if (other.state !== 'ready') return whyNotReady(other);
  const { name, peers } = other;
  for (const { group, leader, members } of status.groups) {
    const own = members.find(({ node }) => node === name);
    if (own === undefined || !members.some(({ node }) => node === going)) continue;
    if (leader === '') return `group ${group} has no leader`;
    if (own.phase === 'down' || own.phase === 'damaged')
      return `${name} has no complete replica of group ${group}`;
    // The node to be stopped may be the only link between two others.
    const staying = members.map(({ node }) => node).filter((node) => node !== going);
    const apart = staying.find((node) => node !== name && peers?.includes(node) === false);
    if (apart !== undefined) return `${name} has no connection to ${apart}`;
  }
  return undefined;
}

/** Returns an empty list if the process may be stopped now. */
function reasonsToWait(next: Surveyed, survey: Survey, inUse: number): readonly string[] {
  if (next.state === 'unknown') return reasonsOf([next]);
  if (next.role !== 'node' || !isRunning(next)) return [];
  // The other nodes already reject this node, and are not ready for as long as it keeps connecting.
  if ((next.reads ?? inUse) < inUse) return [];
  const others = survey.processes.filter(({ role, name }) => role === 'node' && name !== next.name);
  const whys = others.map((other) => whyNotUp(other, survey, next.name));
  if (stop(whys.map((why) => why === undefined))) return [];
  return [...new Set(whys.flatMap((why) => why ?? []))].slice(0, reasonsMax);
}

/** `asked` names the process to stop next, regardless of the version that it runs. */
export function upgradePlan(
  survey: Survey,
  target: UpgradePlan['target'],
  asked?: string,
): UpgradePlan {
  const inUse = Math.max(0, ...survey.processes.map((each) => each.inUse ?? 0));
  const backTo = Math.max(0, ...survey.processes.map((each) => each.pinned ?? 0));
  // Pins propagate: a format that one node has pinned is pinned by the others a moment later.
  const takesTarget =
    start({ pinned: backTo, inUse }, { reads: target.reads, others: [] }) !== undefined;
  const order = takesTarget ? orderOf(survey, target) : [];
  const { processes } = survey;
  const known = { region: survey.status.region, target, inUse, backTo, processes };
  const plan = { ...known, order: order.map(({ name }) => name), reasons: [] };
  if (!takesTarget) {
    const holders = processes.filter(({ pinned }) => pinned === backTo).map(({ name }) => name);
    const why =
      `${formatText(backTo)} is pinned on ${holders.join(', ')}, but the target ` +
      `version only reads up to ${formatText(target.reads)}`;
    return { ...plan, verdict: 'refused', reasons: [why] };
  }
  const nodes = processes.filter(({ role }) => role === 'node');
  if (nodes.every(({ state }) => state === 'stopped'))
    return { ...plan, verdict: 'stopped', order: [] };
  const unknown = nodes.filter(({ state }) => state === 'unknown');
  // The pins of a node in an unknown state are unknown too. They do not matter when only a service
  // is being upgraded.
  const isService = processes.some(({ name, role }) => name === asked && role !== 'node');
  if (unknown.length > 0 && !(isService && !goesBack(survey, target)))
    return { ...plan, verdict: 'wait', reasons: [...reasonsOf(unknown), ifItIsOff] };
  if (!nodes.some(isRunning))
    return {
      ...plan,
      verdict: 'wait',
      reasons: ['no node answers, and some data folders are not on this machine'],
    };
  const next = asked === undefined ? order[0] : processes.find(({ name }) => name === asked);
  if (next === undefined) {
    const missed = reasonsOf(processes);
    return { ...plan, verdict: missed.length === 0 ? 'done' : 'wait', reasons: missed };
  }
  const reasons = reasonsToWait(next, survey, inUse);
  return { ...plan, verdict: reasons.length === 0 ? 'go' : 'wait', next: next.name, reasons };
}
