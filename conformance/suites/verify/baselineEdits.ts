/**
 * Finds out what became of the unchecked code that a baseline lists. An entry may stop occurring
 * because a check now covers its code, or because someone deleted that code:
 *
 *     if (log.at(-1) !== term) return undefined;    // never ran, so no check misses it
 *
 * Only the source can tell the two apart. It does so in a partial run too. Moving that line below
 * the write that it guards has the same effect, so any edit of its function counts.
 */
import { resolve } from 'node:path';
import { branchItems } from '../../base/codeCoverage/branchItems.ts';
import { functionFinder, type CodeBlock } from '../../base/codeCoverage/codeCoverage.ts';
import { cached } from '../../base/collections/cached.ts';
import { listOf } from '../../base/text/quantities.ts';
import { compareEntries, entriesOfGap, type BaselineEntry } from '../../base/verdict/baseline.ts';
import { gap, type CodeSite, type Gap } from '../../base/verdict/findings.ts';
import { entryQuotation } from '../../results/verify/entryQuotation.ts';
import type { VerifyRun } from '../../results/verify/verifyRun.ts';
import { currentBlocks, currentMutants } from './currentSource.ts';

/** Each list has entries of the baseline itself. */
export interface Fates {
  /** Their code was deleted, or is still unchecked in a function that was edited. */
  readonly changed: readonly BaselineEntry[];
  /** Their branch ran, or their mutant was killed. */
  readonly checked: readonly BaselineEntry[];
  /** The functions of listed branches that were not called at all. */
  readonly uncalled: readonly CodeBlock[];
}

/** A branch or a mutant of the current source. */
interface Place {
  /** The `content` of a branch's entry, or the `name` of a mutant's. */
  readonly key: string;
  readonly site: CodeSite | undefined;
  readonly isChecked: boolean;
  readonly owner?: CodeBlock;
}

type Measured = Pick<VerifyRun, 'gaps' | 'code' | 'sampledMutants'>;

const namesMax = 5;

/** Returns undefined if the entry stands for no piece of code. */
function fileOf({ id, name, content }: BaselineEntry): string | undefined {
  if (id === 'unrun-code') return content === undefined ? undefined : name;
  return id === 'surviving-mutant' ? /@(.+)#/.exec(name ?? '')?.[1] : undefined;
}

export async function fatesOf(
  listed: readonly BaselineEntry[],
  run: Measured,
  root: string,
): Promise<Fates> {
  const branchesIn = cached((file: string) => branchPlaces(file, run, root));
  const mutantsIn = cached((file: string) => mutantPlaces(file, run, root));
  const occurring = (run.gaps ?? []).flatMap(entriesOfGap);
  const changed: BaselineEntry[] = [];
  const checked: BaselineEntry[] = [];
  const uncalled = new Set<CodeBlock>();
  for (const entry of listed) {
    const file = fileOf(entry);
    if (file === undefined || occursUnchanged(entry, occurring)) continue;
    const all = entry.id === 'unrun-code' ? await branchesIn(file) : mutantsIn(file);
    const places = all.filter((place) => isPlaceOf(entry, place));
    if (hasLostCopies(entry, places)) changed.push(entry);
    else if (places.every(({ isChecked }) => isChecked)) checked.push(entry);
    else if (!places.some(({ site }) => hasSameFunction(entry, site))) changed.push(entry);
    else if (places.every(({ owner }) => owner?.ran === false)) uncalled.add(places[0]!.owner!);
  }
  return { changed, checked, uncalled: [...uncalled] };
}

/** The text of an entry has only some lines of a condition, so its syntax decides if it has one. */
function occursUnchanged(entry: BaselineEntry, occurring: readonly BaselineEntry[]): boolean {
  const syntax = entry.site?.syntax;
  const candidates = occurring.filter(
    ({ site }) => !syntax || (site?.syntax === syntax && hasSameFunction(entry, site)),
  );
  return compareEntries([entry], candidates).stale.length === 0;
}

/** A stored entry may not record its function. */
const hasSameFunction = ({ site }: BaselineEntry, current: CodeSite | undefined): boolean =>
  site?.functionSyntax === undefined || site.functionSyntax === current?.functionSyntax;

const isPlaceOf = ({ site, content, name }: BaselineEntry, place: Place): boolean =>
  site ? site.syntax === place.site?.syntax : (content ?? name) === place.key;

/** A copy that is checked must not pass for an unchecked one that was deleted. */
function hasLostCopies({ id, site, count }: BaselineEntry, places: readonly Place[]): boolean {
  if (places.length === 0) return true;
  if (site !== undefined) return (places[0]!.site?.copies ?? 1) < (site.copies ?? 1);
  // The count of a mutant is that of the bindings which it survived.
  return id === 'unrun-code' && places.length < count;
}

async function branchPlaces(file: string, { code }: Measured, root: string): Promise<Place[]> {
  const blocks = await currentBlocks({ root, code }, file);
  const functionOf = functionFinder(blocks);
  const branches = blocks.filter(({ parent }) => parent !== undefined);
  return branchItems(branches, blocks, resolve(root, file)).map(({ content, site }, i) => ({
    key: content,
    site,
    isChecked: branches[i]!.ran,
    owner: functionOf(branches[i]!),
  }));
}

function mutantPlaces(file: string, run: Measured, root: string): Place[] {
  const killed = run.sampledMutants?.filter(({ verdict }) => verdict === 'killed') ?? [];
  return currentMutants(root, file).map(({ key, site }) => ({
    key,
    site,
    isChecked: killed.some((row) => row.key === key),
  }));
}

/** One for each file. */
export function changedCodeGaps(changed: readonly BaselineEntry[], next: string): Gap[] {
  return [...Map.groupBy(changed, (entry) => fileOf(entry)!)].map(([name, entries]) => {
    const functions = entries.flatMap((entry) => functionNameOf(entry) || []);
    const place = functions.length === 0 ? name : `${name}, in ${listOf(functions, namesMax)}`;
    const lines = entries.map((entry) => {
      const label = entry.id === 'unrun-code' ? 'never ran: ' : 'survived:\n';
      return `\n${label}${entryQuotation(entry)}`;
    });
    const text = `you changed code that no check covers, or its function (${place})${lines.join('')}`;
    return gap('changed-unchecked-code', text, { name, next });
  });
}

const functionNameOf = ({ site, content }: BaselineEntry): string | undefined =>
  (site?.syntax ?? content)?.replace(/#\w+$/, '');
