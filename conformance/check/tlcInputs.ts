/**
 * Supplies TLC with inputs that it cannot obtain itself: environment variables, which need the Java
 * code of the CommunityModules; TLCGet("config"), which needs TLC 1.8; and data files, because TLC
 * runs in a temporary directory. If an input cannot be determined from the spec's text, TLC fails
 * when it needs that input.
 */
import { statSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { basename, dirname, extname, isAbsolute, join, resolve } from 'node:path';
import { UsageError } from '../sources/usageError.ts';
import type { Jar } from '../tlc/jar.ts';
import { withKnownCases } from '../tlc/placeholders.ts';
import { importedCode, usedOperator } from '../tlc/sideEffects.ts';
import { makeStage } from '../tlc/stage.ts';
import { moduleTexts } from '../tlc/stringOrder/specOrder.ts';
import type { ModelCheck } from './checkModel.ts';
import type { ModelInput } from './modelInput.ts';

/**
 * Matches the uses of an environment variable by name. The lookbehind excludes a string that is
 * only the suffix of a computed name.
 */
const environmentUse =
  /\bIOEnv \. (\w+)|\bIOEnv \[ "(\w+)" \]|(?<=(?:\b(?:IF|CASE|ASSUME)|==|=>|\/\\|\\\/|\[\]|[(~]) )"(\w+)" \\(?:not)?in DOMAIN IOEnv\b/g;
const configUse = /(?<![\w!])TLCGet\("config"\)\.(mode|worker)\b/g;

/**
 * Operators, by module, that read a missing file as empty. That is dangerous in TLC's temporary
 * directory, because an empty log passes.
 */
const silentReaders = new Map([
  ['CSV', ['CSVRead', 'CSVRecords']],
  ['IOUtils', ['Deserialize']],
]);

export const findSilentReader = (
  { files, cfgText }: Pick<ModelInput, 'files' | 'cfgText'>,
  jar: Jar,
): string | undefined =>
  usedOperator(silentReaders, basename(files.module, '.tla'), cfgText, moduleTexts(files, jar));

type Variables = readonly (readonly [name: string, value: string])[];

/**
 * Returns the environment variables that the spec names and that are set, or undefined if it may
 * read others too.
 */
function namedVariables(
  code: string,
  { environment = process.env }: ModelCheck,
): Variables | undefined {
  if (/\bIOEnv\b(?! == | of module)/.test(code.replace(environmentUse, ''))) return undefined;
  const names = new Set([...code.matchAll(environmentUse)].map(([, a, b, c]) => a ?? b ?? c));
  return Object.entries(environment).flatMap(([name, value]) =>
    names.has(name) && value !== undefined ? [[name, value] as const] : [],
  );
}

function substituteEnvironment(ioUtils: string, variables: Variables): string {
  // SANY reads only printable ASCII reliably.
  if (variables.some(([, value]) => /[^ -~]/.test(value))) return ioUtils;
  const cases = variables.map(
    ([name, value]) => `IF BisimName = "${name}" THEN ${JSON.stringify(value)} ELSE `,
  );
  const names = variables.map(([name]) => `"${name}"`).join(', ');
  const record = `[BisimName \\in {${names}} |-> ${cases.join('')}FALSE]`;
  const numbers = variables.map(([, value]) => value).filter((value) => /^\d{1,9}$/.test(value));
  const text = withKnownCases(ioUtils, 'IOEnv', () => [['TRUE', record]]);
  return withKnownCases(text, 'atoi', (digits) =>
    numbers.map((each) => [`${digits} = "${each}"`, `${Number(each)}`]),
  );
}

/**
 * Substitutes the values of TLCGet("config"). Columns are preserved, because the meaning of a
 * bulleted list depends on them.
 */
function substituteConfig(text: string, { mode, workers = 1 }: ModelCheck): string {
  if (workers === 'auto') return text;
  const name = typeof mode === 'object' && 'simulate' in mode ? '"simulate"' : '"bfs"';
  return text.replace(configUse, (use, field) =>
    `(${field === 'mode' ? name : workers})`.padEnd(use.length),
  );
}

/**
 * Relative paths are resolved against the working directory, as TLC does, and then against the
 * spec's directory.
 */
export const dataFolders = ({
  cwd = process.cwd(),
  files,
  originalFiles = files,
}: ModelCheck): [string, string] => [cwd, dirname(resolve(originalFiles.module))];

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Selects the data files to copy into TLC's directory. It excludes paths that leave that directory,
 * and files that TLC would load as code.
 */
function selectDataFiles(
  names: readonly string[],
  options: ModelCheck,
  reader: string | undefined,
): Map<string, string> {
  const files = new Map<string, string>();
  for (const name of new Set(names)) {
    if (isAbsolute(name)) continue;
    if (/^\.(?:class|jar|tla|cfg)$/i.test(extname(join('/', name)))) continue;
    const source = dataFolders(options)
      .map((folder) => join(folder, name))
      .find(isFile);
    if (source === undefined) continue;
    if (!name.split(/[\\/]/).includes('..')) files.set(name, source);
    else if (reader !== undefined)
      throw new UsageError(
        'flags',
        `TLC runs in a temporary folder, where ${reader} would take ${name} for an empty file`,
        'Use an absolute path, or omit --allow-overrides.',
      );
  }
  return files;
}

/**
 * Calls `check` with options that give TLC its inputs, which may require a temporary copy of the
 * spec. A rolling build of TLC 1.8 (`jar.rolling`) evaluates TLCGet("config") itself.
 */
export async function withTlcInputs<T>(
  options: ModelCheck,
  { cfgText, jar }: { readonly cfgText: string; readonly jar: Jar },
  check: (options: ModelCheck) => Promise<T>,
): Promise<T> {
  const textOf = moduleTexts(options.files, jar);
  const modules = importedCode(basename(options.files.module, '.tla'), textOf);
  const code = [...modules.values(), cfgText].join('\n');
  const variables = namedVariables(code, options);
  const rewrittenModules = [...modules.keys()].flatMap((name) => {
    const original = textOf(name) ?? '';
    let text = jar.rolling ? original : substituteConfig(original, options);
    if (name === 'IOUtils' && variables) text = substituteEnvironment(text, variables);
    return text === original ? [] : [{ name, text }];
  });
  const canRead = (jar.rolling || options.allowOverrides) && /Deserialize|CSVRe/.test(code);
  const strings = [...code.matchAll(/"((?:[^"\\\n]|\\.)*)"/g), ...(variables ?? [])].map(
    ([, text]) => text,
  );
  const optionsWithData = canRead
    ? {
        ...options,
        dataFiles: selectDataFiles(
          strings,
          options,
          findSilentReader({ files: options.files, cfgText }, jar),
        ),
      }
    : options;
  // With checkpoints, the spec is not rewritten: a checkpoint does not record the substituted
  // inputs, so it could be resumed with different ones.
  if (rewrittenModules.length === 0 || options.checkpoints) return check(optionsWithData);
  const stage = await makeStage(
    { ...options.files, allowOverrides: options.allowOverrides === true },
    jar,
  );
  try {
    for (const { name, text } of rewrittenModules) {
      const path = join(stage.specs, `${name}.tla`);
      await rm(path, { force: true });
      await writeFile(path, text, { mode: 0o600 });
    }
    return await check({
      ...optionsWithData,
      files: { ...options.files, module: join(stage.specs, basename(options.files.module)) },
    });
  } finally {
    await stage.remove();
  }
}
