/**
 * TLC treats all handlers below `\E m \in msgs` as one action. Once one of them is taken, it would not
 * look for the sources of another, which the engine may have lost. So a second auditor loads a query
 * whose actions are the parts of Next that the engine may never have taken.
 *
 * The engine counts steps by operator. Its count thus says nothing about a single part if a handler
 * is called twice, or if a dispatcher has several branches of its own.
 */
import type { ModelSource } from '../../../tla/engine/entry/programs.ts';
import type { ActionCounts, StoredSearch } from '../../../tla/engine/entry/searches.ts';
import { resolveOverride } from '../../../tla/spec/behaviourSpec.ts';
import { parseCfg } from '../../../tla/spec/cfg.ts';
import { splitAtHandlers, type NextPart } from '../../../tla/spec/handlers.ts';
import { loadSyntax } from '../../../tla/spec/loadSpec.ts';
import { partsQuery } from '../../../tla/spec/partsQuery.ts';
import { shortName } from '../../../tla/spec/routes.ts';
import type { Definition } from '../../../tla/spec/syntax.ts';
import { queryInitAndNext, queryOptions } from '../../../tla/spec/tlcQuery.ts';
import type { TlcOptions } from '../../../tla/tlc/run.ts';
import { Auditor } from './auditor.ts';
import { findSourcesOfUntaken } from './untakenActions.ts';

/** The query copies the text of a dispatcher, which may use names that are LOCAL to its module. */
export class InseparableHandlers extends Error {}

interface DoubtfulPart {
  readonly part: NextPart;
  readonly name: string;
  /** Whether the engine counted no step that could be one of this part. */
  readonly isUntaken: boolean;
}

export interface HandlerSource extends DoubtfulPart {
  /** The first state that enables the part. */
  readonly index: number;
}

/** The parts that TLC merges with others, unless the engine's counts show that they were taken. */
function doubtfulAmong(
  parts: readonly NextPart[],
  actions: readonly ActionCounts[],
  nameOf: (operator: Definition) => string,
): DoubtfulPart[] {
  const groups = new Set(parts.map(({ group }) => group));
  const isMerged = ({ action, owner, group }: NextPart): boolean =>
    group !== undefined || (action === undefined && groups.has(owner));
  const partsByName = Map.groupBy(parts, ({ action, owner }) => nameOf(action ?? owner));
  return [...partsByName].flatMap(([name, namesakes]) => {
    const rows = actions.filter((row) => row.name.split('!').at(-1) === name);
    const takenCount = rows.filter(({ generated }) => generated > 0).length;
    if (namesakes.length === 1 && rows.length === 1 && takenCount === 1) return [];
    const isUntaken = rows.length > 0 && takenCount === 0;
    return namesakes.filter(isMerged).map((part) => ({ part, name, isUntaken }));
  });
}

/** Returns one source for each such part that has any. `model.cfg` is the cfg's text. */
export async function findSourcesOfHandlers(
  search: StoredSearch,
  model: TlcOptions,
  signal: AbortSignal,
): Promise<HandlerSource[]> {
  const source: ModelSource = { ...model, cfgText: model.cfg };
  const cfg = parseCfg(model.cfg);
  const syntax = await loadSyntax(source);
  const doubtful = doubtfulAmong(
    splitAtHandlers(syntax, cfg),
    search.counts().actions,
    (operator) => shortName(resolveOverride(syntax, operator, cfg)),
  );
  if (doubtful.length === 0) return [];
  const parts = doubtful.map(({ part }) => part);
  const { definitions } = await partsQuery(parts, syntax, { ...model, cfg });
  // TLC does not split a conjunction, so its actions have the numbers of the parts.
  const wholeParts = parts.map((_, i) => `(TRUE /\\ BisimPart${i}(0))`);
  const options = await queryOptions(
    { definitions: [...definitions, `BisimWholeParts == ${wholeParts.join(' \\/ ')}`] },
    { ...queryInitAndNext, next: 'BisimWholeParts' },
    { ...model, cfg },
  );
  const { timeoutMs, memoryMb } = model;
  const auditor = new Auditor({ ...options, timeoutMs, memoryMb, signal }, search.variables);
  try {
    const loaded = await auditor.untakenActions().catch(() => []);
    if (loaded.length !== parts.length)
      throw new InseparableHandlers(`it cannot sample ${doubtful[0]!.name} separately`);
    const sources = await findSourcesOfUntaken(search, auditor, signal);
    return sources.map(({ action, index }) => ({ ...doubtful[action]!, index }));
  } finally {
    await auditor.close();
  }
}
