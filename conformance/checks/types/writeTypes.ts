/**
 * Implements the `types` command, which writes the generated file next to the spec or, with
 * --check, reports whether that file is current.
 *
 * Invariants:
 * - A file that the user wrote is never overwritten.
 * - No file is left half written.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { writeAtomicallySync } from '../../base/io/writeAtomically.ts';
import {
  specFiles,
  type SpecFiles,
  type SpecFilesRequest,
} from '../../project/config/specFiles.ts';
import { newTranslationOf } from '../../tla/modules/readModule.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { refreshTranslations } from '../../tla/tlc/currentTranslation.ts';
import { isJavaPresent } from '../../tla/tlc/java.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import type { TypesReport } from '../../results/schemas/typesReport.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { readHeader, stalenessReason } from './staleTypes.ts';
import { renderDoc } from './layout.ts';
import { typeDoc } from './typeText.ts';
import { type SpecTypes, typesOf } from './typesOf.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { previewText } from '../../base/io/utf8.ts';
import type { Problem } from '../../results/problem.ts';
import { modelFlagArguments } from '../../project/config/flagModel/modelFlags.ts';
import { writtenModule } from '../../tla/modules/extendedCopy.ts';

export interface WriteTypesOptions extends Omit<SpecFilesRequest, 'from'> {
  readonly out?: string;
  readonly from?: string;
  readonly check: boolean;
  readonly jar?: string;
  readonly cwd: string;
  readonly signal: AbortSignal;
}

export interface TypesResult {
  readonly report: TypesReport;
  readonly problems: readonly Problem[];
}

export async function writeTypes(request: WriteTypesOptions): Promise<TypesResult> {
  const files = await specFiles({
    spec: request.spec,
    community: request.community,
    modelFlags: request.modelFlags,
    from: request.cwd,
    ...(request.cfg && { cfg: request.cfg }),
    ...(request.libraries && { libraries: request.libraries }),
  });
  const out =
    request.out === undefined
      ? join(dirname(writtenModule(files.module)), `${basename(files.module, '.tla')}.types.ts`)
      : resolve(request.cwd, request.out);
  return request.check ? checkTypesFile(request, out, files) : writeTypesFile(request, out, files);
}

/** Checks the file by its hashes, which needs no Java. */
async function checkTypesFile(
  request: WriteTypesOptions,
  out: string,
  files: SpecFiles,
): Promise<TypesResult> {
  const file = relative(request.cwd, out);
  const text = existsSync(out) ? previewText(readFileSync(out)) : undefined;
  const hashMismatch = text === undefined ? 'it does not exist' : stalenessReason(out, text);
  const reason =
    hashMismatch ??
    ((await hasEditedAlgorithm(request, files)) &&
    !(await matchesRegeneratedText(text!, request, out, files))
      ? 'the PlusCal algorithm changed since it was generated'
      : undefined);
  const report: TypesReport = {
    schema: 'bisim.types.1',
    verdict: reason === undefined ? 'ok' : 'violation',
    file,
    state: reason === undefined ? 'current' : 'stale',
    ...(reason !== undefined && { reason }),
  };
  if (reason === undefined) return { report, problems: [] };
  const problem: Problem = {
    kind: 'stale',
    severity: 'error',
    subject: file,
    summary: reason,
    places: [{ file: out }],
    next: [
      [
        'bisim',
        'types',
        relative(request.cwd, writtenModule(files.module)),
        ...modelFlagArguments(request.modelFlags),
      ]
        .map(shellWord)
        .join(' '),
    ],
  };
  return { report, problems: [problem] };
}

/** The hashes ignore comments, and thus an algorithm. Without Java, they alone decide. */
async function hasEditedAlgorithm(
  { jar, signal }: WriteTypesOptions,
  files: SpecFiles,
): Promise<boolean> {
  if (!(await isJavaPresent())) return false;
  try {
    await refreshTranslations({ ...files, signal, ...(jar !== undefined && { jar: { jar } }) });
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error;
  }
  const closure = specClosure(files.module, files.libraryPaths).files;
  return closure.some((path) => newTranslationOf(path) !== undefined);
}

/** Drops the first line (the hashes) and the layout, so that two generated files can be compared. */
const normalizeBody = (text: string): string =>
  text.slice(text.indexOf('\n')).replace(/[\s,;|()"']/g, '');

async function matchesRegeneratedText(
  text: string,
  { from, jar, signal }: WriteTypesOptions,
  out: string,
  files: SpecFiles,
): Promise<boolean> {
  const options = {
    out,
    signal,
    ...(from !== undefined && { from }),
    ...(jar !== undefined && { jar }),
  };
  try {
    const { text: current } = await typesOf(files, options);
    return normalizeBody(current) === normalizeBody(text);
  } catch {
    return false;
  }
}

async function writeTypesFile(
  request: WriteTypesOptions,
  out: string,
  files: SpecFiles,
): Promise<TypesResult> {
  const existingText = existsSync(out) ? previewText(readFileSync(out)) : undefined;
  if (existingText !== undefined && readHeader(existingText) === undefined) {
    const next = 'Choose another file with --out, or remove this one first.';
    throw new UsageError('not-ours', `${out} was not generated by bisim types`, next);
  }
  const { from, jar, signal } = request;
  const options = {
    out,
    signal,
    ...(from !== undefined && { from }),
    ...(jar !== undefined && { jar }),
  };
  const { text, types } = await typesOf(files, options);
  if (existingText !== text) writeAtomically(out, text);
  const file = relative(request.cwd, out);
  const report: TypesReport = {
    schema: 'bisim.types.1',
    verdict: 'ok',
    file,
    state: existingText === text ? 'current' : 'written',
    types: toReportTypes(types),
  };
  const warnings = collectWarnings(types).map((summary): Problem => ({
    kind: 'inference',
    severity: 'warning',
    summary,
    places: [{ file: writtenModule(files.module) }],
  }));
  return { report, problems: warnings };
}

function collectWarnings({ variables, unknown, noActions: noActionsReason }: SpecTypes): string[] {
  const inferredVariables = variables.filter(
    ({ isFromAssignments, type }) => isFromAssignments && type.kind !== 'unknown',
  );
  const warnings = unknown.map((each) => `type not inferred, using TlaValue: ${each}`);
  if (noActionsReason !== undefined) warnings.unshift(`no actions: ${noActionsReason}`);
  if (inferredVariables.length === 0) return warnings;
  const names = inferredVariables.map(({ name }) => name).join(', ');
  return [`no TypeOK constrains ${names}; inferred from Init and the actions`, ...warnings];
}

function toReportTypes(types: SpecTypes): TypesReport['types'] {
  const text = (type: SpecTypes['variables'][number]['type']): string =>
    renderDoc(typeDoc(type), 0, -Infinity);
  return {
    module: types.module,
    constants: types.constants.map(({ name, type }) => ({ name, type: text(type) })),
    variables: types.variables.map(({ name, type, from: typeSource }) => ({
      name,
      type: text(type),
      from: typeSource,
    })),
    actions: types.actions.map(({ name, args }) => ({
      name,
      args: Object.entries(args).map(([arg, type]) => ({ name: arg, type: text(type) })),
    })),
    unknown: [...types.unknown],
  };
}

/** Creates the folder too. */
export function writeAtomically(path: string, text: string): void {
  makeFolder(dirname(path));
  writeAtomicallySync(path, text);
}
