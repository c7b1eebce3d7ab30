// Finds the line of the spec that a failing step contradicts. A forbidden step is passed to trace
// validation as a run of a single event, so it gets the same diagnosis as in `bisim validate`: a
// false guard, or an assignment. Any other step gets the definition of its action. An exception
// gets the line of the code that threw it. A step that receives a message also gets its handler.

import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { excerptAt, type Excerpt } from '../../../base/errors/diagnostic.ts';
import type { SpecFiles } from '../../../project/config/specFiles.ts';
import { Cache } from '../../../base/cache/cache.ts';
import type { Run } from '../../validate/graphTrace.ts';
import { shownText } from '../../../tla/modules/moduleMap.ts';
import { readModule } from '../../../tla/modules/readModule.ts';
import { loadSyntax } from '../../../tla/spec/loadSpec.ts';
import { spanLocation } from '../../../tla/spec/syntax.ts';
import type { Conjunct } from '../../../tla/value/conjunct.ts';
import { diagnoseRuns } from '../../validate/validateTraces.ts';
import { isJavaPresent } from '../../../tla/tlc/java.ts';
import { MessageSteps } from '../../../tla/transitions/messageSteps.ts';
import { stepRun } from './stepRun.ts';
import { withMessages } from './receivedMessages.ts';
import { modelSource, type SpecSource } from '../../targets/modelSource.ts';
import { type Receipt, type ReplayFailure, isMismatch } from '../../../results/replay/failure.ts';
import { writtenModule } from '../../../tla/modules/extendedCopy.ts';

const explainedFailuresMax = 3;

export async function withSpecPlaces(
  found: readonly ReplayFailure[],
  spec: SpecSource,
  signal: AbortSignal,
): Promise<readonly ReplayFailure[]> {
  if (!found.some(hasSteps) || signal.aborted || !(await isJavaPresent())) return found;
  const { files, jar, cache } = spec;
  const options = { signal, cache: new Cache({ folder: cache }), ...(jar && { jar: { jar } }) };
  const source = await modelSource(spec);
  const model = source && { ...source, ...options, bound: files.bound };
  // The engine may not support the spec, whose lines can still be cited.
  const failures = model ? await nameMessages(found, model).catch(() => found) : found;
  if (!failures.some(isMismatch)) return failures;
  const forbidden = failures
    .flatMap((failure) => runOf(failure).map((run) => ({ failure, run })))
    .filter(({ failure }, i) => isExplained(failure, i));
  const { module, libraryPaths } = files;
  const syntax = await loadSyntax({ ...options, module, libraryPaths });
  const runs = forbidden.map(({ run }) => run);
  const diagnoses = runs.length === 0 ? [] : await diagnoseRuns({ files }, runs, options);
  return failures.map((failure) => {
    if (!isMismatch(failure)) return failure;
    const { action = '', receipt } = failure;
    const { falseGuard: guard, differences: [wrong] = [] } =
      diagnoses[forbidden.findIndex((each) => each.failure === failure)]?.rejection ?? {};
    const handler = receipt?.handler && {
      ...excerptOf(files, receipt.handler),
      label: handlerLabel(receipt),
    };
    const others = [...(handler ? [handler] : []), ...(failure.citations ?? [])];
    const citing = (part: Conjunct, label: string): ReplayFailure => ({
      ...failure,
      ...(guard && { falseGuards: [guard.text] }),
      citations: [{ ...excerptOf(files, part), label }, ...others],
    });
    if (guard) return citing(guard, `the guard that is false there: ${guard.text}`);
    if (wrong?.assignedBy)
      return citing(wrong.assignedBy, `the spec gives \`${wrong.variable}\` a different value`);
    if (handler) return { ...failure, citations: others };
    const span = syntax.named(action)?.span;
    if (!span) return failure;
    return citing({ ...spanLocation(span), text: action }, `the spec defines ${action} here`);
  });
}

const isExplained = ({ occurrences }: ReplayFailure, index: number): boolean =>
  index < explainedFailuresMax || occurrences !== undefined;

const handlerLabel = ({ handler, isClosest }: Receipt): string =>
  `the spec handles ${isClosest ? 'the message with the closest result' : 'this message'} in ${handler!.text}`;

async function nameMessages(
  failures: readonly ReplayFailure[],
  model: Parameters<typeof MessageSteps.load>[0],
): Promise<readonly ReplayFailure[]> {
  const calls = failures.filter(isExplained).flatMap((each) => [each, ...(each.path ?? [])]);
  const actions = new Set(calls.flatMap(({ action }) => action ?? []));
  const steps = await MessageSteps.load(model, actions);
  if (steps === undefined) return failures;
  return failures.map((each, i) => (isExplained(each, i) ? withMessages(each, steps) : each));
}

const hasSteps = (failure: ReplayFailure): boolean =>
  isMismatch(failure) || (failure.path ?? []).length > 0;

function excerptOf({ module, libraryPaths }: SpecFiles, part: Conjunct): Excerpt {
  const folders = [dirname(module), ...libraryPaths];
  const path = folders.map((folder) => join(folder, part.file)).find(existsSync);
  const range = { ...part, endColumn: part.column + part.text.length - 1 };
  if (path === undefined) return excerptAt(part.file, undefined, range);
  return excerptAt(relative('', writtenModule(path)), shownText(readModule(path)), range);
}

/** Converts a forbidden step into a run of one event. Any other failure gives none. */
function runOf(failure: ReplayFailure): Run[] {
  if (failure.kind !== 'forbidden') return [];
  const { action, after = {}, enabled, overlap } = failure;
  if (action === undefined || !enabled) return [];
  // The state after overlapping calls is not the result of one step.
  return stepRun(failure, overlap ? {} : after);
}
