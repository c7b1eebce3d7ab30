/**
 * The modules that follow the root module in its file. TLC 1.8 falls back on them for an import that
 * is neither a file nor a standard module. The pinned TLC does not, so its stage gets a file for each.
 */
import { statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isFile } from '../../base/io/isFile.ts';
import { moduleSections } from './fileSections.ts';
import { moduleTokens } from './moduleNames.ts';
import { readModule, specBytesMax } from './readModule.ts';
import { cachedByText } from './specText.ts';
import { standardModules } from './vocabulary.ts';

interface NamedText {
  readonly name: string;
  readonly text: string;
}

const hostsMax = 256;
const hostsByText = new Map<string, NamedText>();

const laterSections = cachedByText((text): NamedText[] => {
  if (text.indexOf('MODULE', text.indexOf('====')) < 0) return [];
  const end = moduleTokens(text).at(-1)?.offset ?? text.length;
  const rest = text.slice(0, end).replace(/[^\r\n]+/g, ' ') + text.slice(end);
  return [...moduleSections(rest)].map(([name, section]) => ({ name, text: section }));
});

function modulesAfter(host: NamedText): NamedText[] {
  const modules = laterSections(host.text).filter(
    ({ name }) => name !== host.name && !standardModules.includes(name),
  );
  for (const { text } of modules) {
    hostsByText.delete(text);
    hostsByText.set(text, host);
    if (hostsByText.size > hostsMax) hostsByText.delete(hostsByText.keys().next().value!);
  }
  return modules;
}

/** The further modules of a file, each on the lines that it has in the file's checked text. */
export function modulesEmbeddedIn(path: string): NamedText[] {
  if (!isFile(path) || statSync(path).size > specBytesMax) return [];
  return modulesAfter({ name: basename(path, '.tla'), text: readModule(path) });
}

/** The text of every module in these files, by its name. */
export function checkedTexts(paths: readonly string[]): Map<string, string> {
  const files = paths.map((path) => ({ name: basename(path, '.tla'), text: readModule(path) }));
  return new Map([...files.flatMap(modulesAfter), ...files].map(({ name, text }) => [name, text]));
}

/** The embedded modules that no file or generated module replaces. A mutant of the root has its own. */
export function embeddedModules(spec: {
  readonly module: string;
  readonly libraryPaths?: readonly string[];
  readonly modules?: readonly NamedText[];
}): NamedText[] {
  const { module, libraryPaths = [], modules = [] } = spec;
  const root = modules.findLast(({ name }) => name === basename(module, '.tla'));
  const written = modulesEmbeddedIn(module);
  const changed = root === undefined ? [] : modulesAfter(root);
  // Definitions that were added to the root have only moved the others, away from the user's lines.
  const current = written.map(
    (each) =>
      changed.find(({ name, text }) => name === each.name && text.trim() !== each.text.trim()) ??
      each,
  );
  return current.filter(
    ({ name }) =>
      !modules.some((each) => each.name === name) &&
      ![dirname(module), ...libraryPaths].some((folder) => isFile(join(folder, `${name}.tla`))),
  );
}

/** For the text of an embedded module: the module in whose file it is. */
export const hostOf = (text: string): NamedText | undefined => hostsByText.get(text);
