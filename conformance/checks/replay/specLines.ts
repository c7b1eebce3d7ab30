// Quotes the line of the spec that a failing step contradicts. A forbidden step is passed to trace
// validation as a run of a single event, so it gets the same diagnosis as in `bisim validate`: a
// false guard, or an assignment. Any other step gets the definition of its action.

import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { detailLines, excerptAt, locationPrefix } from '../../base/errors/diagnostic.ts';
import type { SpecFiles } from '../../project/config/specFiles.ts';
import { Cache } from '../../base/cache/cache.ts';
import type { Run } from '../validate/graphTrace.ts';
import { shownText } from '../../tla/modules/algorithmMap.ts';
import { readModule } from '../../tla/modules/readModule.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { spanLocation } from '../../tla/spec/syntax.ts';
import type { Conjunct } from '../../tla/value/conjunct.ts';
import type { ReplayRequest } from './replay.ts';
import { diagnoseRuns } from '../validate/validateTraces.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { Failure } from '../../report/replay/failure.ts';

const explainedFailuresMax = 3;

export async function withSpecLines(
  failures: readonly Failure[],
  { files, jar, cache }: NonNullable<ReplayRequest['spec']>,
  signal: AbortSignal,
): Promise<readonly Failure[]> {
  const forbidden = failures
    .flatMap((failure) => runOf(failure).map((run) => ({ failure, run })))
    .slice(0, explainedFailuresMax);
  if (!failures.some(isAboutStep) || signal.aborted) return failures;
  const options = { signal, cache: new Cache({ folder: cache }), ...(jar && { jar: { jar } }) };
  const syntax = await loadSyntax({
    ...options,
    module: files.module,
    libraryPaths: files.libraryPaths,
  });
  const runs = forbidden.map(({ run }) => run);
  const diagnoses = runs.length === 0 ? [] : await diagnoseRuns({ files }, runs, options);
  return failures.map((failure) => {
    const { action = '', summary, text } = failure;
    const { falseGuard: guard, differences: [wrong] = [] } =
      diagnoses[forbidden.findIndex((each) => each.failure === failure)]?.rejection ?? {};
    const quoting = (part: Conjunct, message: string): Failure => ({
      ...failure,
      ...(guard && { falseGuards: [guard.text] }),
      text: text.replace(summary, () => [summary, ...quote(files, part, message)].join('\n')),
    });
    if (guard) return quoting(guard, `the guard that is false there: ${guard.text}`);
    if (wrong?.assignedBy)
      return quoting(wrong.assignedBy, `the spec gives \`${wrong.variable}\` a different value`);
    const span = isAboutStep(failure) && syntax.named(action)?.span;
    if (!span) return failure;
    return quoting({ ...spanLocation(span), text: action }, `the spec defines ${action} here`);
  });
}

const isAboutStep = ({ kind }: Failure): boolean => kind === 'forbidden' || kind === 'missing';

function quote({ module, libraryPaths }: SpecFiles, part: Conjunct, message: string): string[] {
  const path = [dirname(module), ...libraryPaths]
    .map((each) => join(each, part.file))
    .find(existsSync);
  const range = { ...part, endColumn: part.column + part.text.length - 1 };
  const excerpt = path ? excerptAt(relative('', path), shownText(readModule(path)), range) : range;
  return [
    locationPrefix(excerpt) + message,
    ...detailLines({ ...excerpt, values: [], severity: 'error', message }),
  ];
}

/** Converts a forbidden step into a run of one event. Any other failure gives none. */
function runOf({ kind, action, args = [], state, after = {}, enabled, overlap }: Failure): Run[] {
  if (kind !== 'forbidden' || action === undefined || !state || !enabled) return [];
  const table = new ValueTable();
  const parseValues = (texts: readonly (readonly [string, string])[]) =>
    new Map(texts.map(([name, text]) => [name, table.value(table.parse(text))]));
  const location = { file: 'the failure', line: 1 };
  try {
    const start = { ...location, values: parseValues(Object.entries(state)), isSnapshot: true };
    const parsedArgs = parseValues(args.map(({ name, value }) => [name, value]));
    // With `hasSpareArgs`, arguments that the spec's action does not take are ignored.
    const call = { actions: [action], args: [parsedArgs], hasSpareArgs: true };
    // The state after overlapping calls is not the result of one step.
    const results = [...parseValues(overlap ? [] : Object.entries(after))];
    const changed = new Map(results.map(([name, value]) => [name, { kind: 'is', value } as const]));
    const event = { ...location, ...call, clock: 1, process: '', changed, partial: true };
    return [{ starts: [start], events: [event] }];
  } catch (error) {
    if (error instanceof ValueError) return [];
    throw error;
  }
}
