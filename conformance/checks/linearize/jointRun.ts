/**
 * Several files may be independent runs, or the parts of one. Unless the user or their contents say
 * which, they are checked in both ways. A stale read in one client's file passes alone if the write
 * that it missed is in another, and a correct read fails alone if the write that it saw is.
 *
 * Invariants:
 * - Files pass without a gap only if they pass both apart and together.
 * - A file's violation stands unless the files pass together.
 */
import type { CompatibleGroup } from '../../base/collections/compatibleGroups.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { printable } from '../../base/text/printable.ts';
import { verdictBeforePolicy } from '../../base/verdict/conclude.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { CheckedFile } from './linearizeFiles.ts';
import { possibleRuns } from './runParts.ts';

interface RunOptions {
  readonly merge?: boolean | undefined;
  readonly separate?: boolean | undefined;
  readonly limitMs?: number | undefined;
}

export function checkRunFlags({ merge, separate }: RunOptions): void {
  if (merge === true && separate === true)
    throw new HistoryError('--merge and --separate contradict each other: pass only one');
}

export const mergedName = (files: readonly string[]): string => files.join(' + ');

/** Checks these files as one history, and accepts no gap. */
type CheckMerged = (files: readonly string[], limitMs: number) => Promise<readonly CheckedFile[]>;

interface JointResult {
  readonly results: readonly CheckedFile[];
  /** The gaps that belong to no single file. */
  readonly runGaps: readonly Gap[];
}

/** Compares the results of files that were checked apart with their result as one run. */
export async function checkJointRun(
  results: readonly CheckedFile[],
  options: RunOptions,
  checkMerged: CheckMerged,
): Promise<JointResult> {
  let joint: JointResult = { results, runGaps: [] };
  if (options.separate === true) return joint;
  for (const parts of possibleRuns(results.filter(({ operations }) => operations > 0))) {
    const checked = await checkParts(parts, joint.results, options, checkMerged);
    joint = { results: checked.results, runGaps: [...joint.runGaps, ...checked.runGaps] };
  }
  return joint;
}

/** `parts` are those of the `results` that may be one run. */
async function checkParts(
  { members: parts, isClique }: CompatibleGroup<CheckedFile>,
  results: readonly CheckedFile[],
  options: RunOptions,
  checkMerged: CheckMerged,
): Promise<JointResult> {
  const unchanged = { results, runGaps: [] };
  const files = [...new Set(parts.map(({ file }) => file))];
  if (files.length < 2) return unchanged;
  const hasViolation = parts.some(({ verdict }) => verdict === 'violation');
  const passApart = parts.every((each) => verdictBeforePolicy(each) === 'ok');
  if (!passApart && !parts.some(mayNeedOthers)) return unchanged;
  if (!isClique && passApart) return { results, runGaps: [unknownRunsGap(files)] };
  if (!isClique) return withUndecided(results, parts, (part) => unknownPartners(part, files));
  let merged: CheckedFile;
  try {
    merged = (await checkMerged(files, options.limitMs ?? defaultLimitMs(parts)))[0]!;
  } catch (cause) {
    // Not even an interruption may hide a violation.
    if (results.some(({ verdict }) => verdict === 'violation')) return unchanged;
    if (!(cause instanceof HistoryError || cause instanceof UsageError)) throw cause;
    return { results, runGaps: passApart ? [unmergeableGap(files, cause)] : [] };
  }
  if (passApart) return { results, runGaps: disagreementGaps(parts, merged) };
  const verdict = verdictBeforePolicy(merged);
  if (verdict !== 'ok' && (verdict !== 'violation' || hasViolation)) return unchanged;
  return withUndecided(results, parts, (part) => disagreement(part, files, merged));
}

interface Doubt {
  readonly text: string;
  readonly next: string;
}

function withUndecided(
  results: readonly CheckedFile[],
  parts: readonly CheckedFile[],
  doubtAbout: (part: CheckedFile) => Doubt,
): JointResult {
  const doubtful = new Set(parts.filter(mayNeedOthers));
  return {
    results: results.map((each) => (doubtful.has(each) ? undecided(each, doubtAbout(each)) : each)),
    runGaps: [],
  };
}

const isLackOfEvidence = ({ id }: Gap): boolean => id === 'nothing-checked';

/** Another file may have the writes that this one reads, or the reads of what it writes. */
const mayNeedOthers = ({ verdict, gaps }: CheckedFile): boolean =>
  verdict === 'violation' || gaps.some(isLackOfEvidence);

const limitMsMin = 10_000;
const slowdownMax = 10;

/**
 * Independent runs that overlap in time may have countless orders. The search for one is short,
 * since --merge can still ask for the full one.
 */
function defaultLimitMs(parts: readonly CheckedFile[]): number {
  const apartMs = 1000 * parts.reduce((sum, { seconds }) => sum + seconds, 0);
  return Math.max(limitMsMin, slowdownMax * apartMs);
}

const eachRunAdvice =
  'Pass --separate if each file is a run of its own. Otherwise check the files of each run with --merge.';

function unknownRunsGap(files: readonly string[]): Gap {
  const text = `the ${files.length} histories are not all one run, but some of them may be`;
  return gap('separate-files', text, { next: eachRunAdvice });
}

function unmergeableGap(files: readonly string[], { message }: Error): Gap {
  const text = `the ${files.length} histories may be one run, but cannot be checked together: ${message}`;
  const next =
    'Pass --separate if each file is a run of its own. If they are one run, correct that problem.';
  return gap('separate-files', printable(text), { next });
}

/** For files that pass apart. A gap that one of them has too is already reported. */
function disagreementGaps(parts: readonly CheckedFile[], merged: CheckedFile): Gap[] {
  const keyOf = ({ id, name }: Gap): string => `${id}:${name}`;
  const known = new Set(parts.flatMap(({ gaps }) => gaps.map(keyOf)));
  const added = merged.gaps.find((each) => each.isFatal && !known.has(keyOf(each)));
  const problem = verdictBeforePolicy(merged) === 'ok' ? added?.text : merged.reason;
  if (problem === undefined) return [];
  const outcome = merged.verdict === 'violation' ? 'fail together' : 'have no verdict together';
  const text = `the ${parts.length} histories may be one run, and ${outcome}: ${problem}`;
  return [gap('separate-files', printable(text))];
}

const outcomeAlone = ({ verdict }: CheckedFile): string =>
  verdict === 'violation' ? 'fails alone' : 'has no evidence alone';

function unknownPartners(part: CheckedFile, files: readonly string[]): Doubt {
  const text = `some of the ${files.length} histories may belong together, and this one ${outcomeAlone(part)}: ${part.reason}`;
  return { text, next: eachRunAdvice };
}

function disagreement(part: CheckedFile, files: readonly string[], merged: CheckedFile): Doubt {
  const outcomes =
    merged.verdict === 'violation'
      ? `this one ${outcomeAlone(part)}, but they fail as one run: ${merged.reason}`
      : `they pass as one run, but this one ${outcomeAlone(part)}: ${part.reason}`;
  const next = 'Pass --merge if the files are one run, and --separate if they are not.';
  return { text: `the ${files.length} histories may belong together: ${outcomes}`, next };
}

/** The gap is fatal, since accepting it would let a file pass that may have rightly failed. */
function undecided(part: CheckedFile, { text, next }: Doubt): CheckedFile {
  const { file, model, operations, steps, seconds, inferredForm, view } = part;
  const reason = printable(text);
  const verdict = 'unknown';
  return {
    file,
    model,
    verdict,
    reason,
    operations,
    steps,
    seconds,
    claims: part.claims.map(({ violation: _, ...claim }) => claim),
    gaps: [
      gap('undecided', reason, { subject: file, next }),
      ...part.gaps.filter((each) => !isLackOfEvidence(each)),
    ],
    ...(inferredForm && { inferredForm }),
    ...(view && { view: { ...view, verdict, reason } }),
  };
}
