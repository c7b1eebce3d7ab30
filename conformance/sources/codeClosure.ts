/**
 * What a piece of TypeScript or JavaScript is made of: the file and all it imports by
 * relative path. What must hold: no file that can change a result is left out, or `opaque`
 * says why nobody can know; a result of opaque code is never taken from a cache.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface CodeClosure {
  readonly entry: string;
  /** Absolute paths, the entry among them, sorted. */
  readonly files: readonly string[];
  /** Packages imported by name, `node:` ones included, sorted. */
  readonly packages: readonly string[];
  /** Why the files and packages may not be all that the code reads. */
  readonly opaque?: string;
}

const literalImport =
  /(?<!['"`])\bfrom\s*(?:'([^'\n]+)'|"([^"\n]+)")|\bimport\s*\(?\s*(?:'([^'\n]+)'|"([^"\n]+)")/g;
/** Nothing of it is left when the code runs. */
const typeImport = /^import type (?:\{[\w\s,$]*\}|(?:\* as )?[\w$]+) from\b/gm;
/** An import of anything but one literal: the name may be put together from several. */
const computedImport =
  /\bimport\s*\(\s*(?!(?:'[^'\n]*'|"[^"\n]*")\s*[,)])|\brequire\s*\(|\bcreateRequire\b/;
/** What reaches other programs, or the machine, without any import. */
const globalReader = /(?<![.\w])fetch\s*\(|\bnew\s+(WebSocket|EventSource)\b|\bglobalThis\b/;
/** `process` asked for something, spread, given a name or handed on; not the word in a sentence. */
const environment =
  /(?:(?<![.\w])|\.\.\.|\bglobal\.)process\s*(?:[?!]?\.|\[)|(?:(?<![=!<>])=|\.\.\.)\s*process\b(?!\s*\()|[(,]\s*process\s*\)|\(\s*process\s*(?:,|as\b)|\bimport\s*\.\s*meta\s*\??\.\s*env\b|=\s*import\s*\.\s*meta\b(?!\s*\??\.)/;
/** What differs each time it is asked. */
const chance =
  /\bMath\s*\.\s*random\b|\bDate\s*\.\s*now\b|\bnew\s+Date\s*(\(\s*\)|[^\s(])|\bperformance\s*\.|\brandom(UUID|Bytes|Int)\b|\bgetRandomValues\b/;
/** Built-in modules through which code can read what no import names. */
const readers =
  /^(node:)?(fs|fs\/promises|child_process|cluster|worker_threads|net|tls|dgram|dns|http|https|http2|module|vm|sqlite|os|process)$/;
const toolkitRoots = ['../../..', '../..'].map((way) =>
  fileURLToPath(new URL(way, import.meta.url)).replace(/[\\/]$/, ''),
);

/** Follows every relative import from the entry. Matches inside comments only widen the set. */
export function codeClosure(entry: string): CodeClosure {
  const files = new Set<string>();
  const packages = new Set<string>();
  let opaque: string | undefined;
  const open = [resolve(entry)];
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    if (files.has(path)) continue;
    files.add(path);
    if (!/\.[cm]?[jt]sx?$/.test(path)) continue;
    const text = readFileSync(path, 'utf8');
    opaque ??= opaqueText(path, text);
    for (const [, ...quoted] of text.replace(typeImport, '').matchAll(literalImport)) {
      const name = quoted.find((one) => one !== undefined) ?? '';
      if (!name.startsWith('.')) {
        packages.add(name);
        if (!isLocked(path, name)) opaque ??= `${path} imports ${name}, which is not in a lockfile`;
      } else {
        const found = candidatesOf(path, name);
        if (found.length === 0) opaque ??= `${path} imports ${name}, which is not there`;
        if (existsSync(resolve(dirname(path), name, 'package.json')))
          opaque ??= `${path} imports ${name}, whose package.json may name any file`;
        open.push(...found);
      }
      if (readers.test(name) && !isToolkit(path)) opaque ??= `${path} imports ${name}`;
    }
  }
  return {
    entry: resolve(entry),
    files: [...files].sort(),
    packages: [...packages].sort(),
    ...(opaque === undefined ? {} : { opaque }),
  };
}

/** As where the package is imported by its name: the toolkit does not read what would change a result. */
function isToolkit(path: string): boolean {
  return toolkitRoots.some((root) => path.startsWith(join(root, 'conformance') + sep));
}

function opaqueText(path: string, text: string): string | undefined {
  if (isToolkit(path)) return undefined;
  if (computedImport.test(text)) return `${path} imports by a computed name`;
  if (globalReader.test(text) || environment.test(text))
    return `${path} depends on other programs or the environment`;
  if (chance.test(text)) return `${path} depends on randomness or the clock`;
  return undefined;
}

/**
 * Whether a lockfile tells what the package is. A package that is linked from elsewhere, as the
 * members of a workspace are, changes without it; so does what stands behind an alias.
 */
function isLocked(from: string, name: string): boolean {
  if (isBuiltin(name)) return true;
  const [packageName = ''] = /^(@[^/]+\/)?[^/]+/.exec(name) ?? [];
  for (let folder = dirname(from); ; folder = dirname(folder)) {
    const place = join(folder, 'node_modules', packageName);
    if (existsSync(place)) {
      const real = realpathSync(place);
      return /[\\/]node_modules[\\/]/.test(real) || toolkitRoots.includes(real);
    }
    if (folder === dirname(folder)) return false;
  }
}

/** What jiti, and Node behind it, try at the end of a name. */
const extensions = ['js', 'mjs', 'cjs', 'ts', 'tsx', 'mts', 'cts', 'mtsx', 'ctsx', 'json', 'node'];

/** Every file that the name may stand for: which of them runs is up to the loader. */
function candidatesOf(from: string, name: string): string[] {
  const base = resolve(dirname(from), name);
  const source = base.replace(/\.([cm]?)js(x?)$/, '.$1ts$2');
  const completed = extensions.flatMap((end) => [`${base}.${end}`, join(base, `index.${end}`)]);
  return [base, source, ...completed].filter((path) => existsSync(path) && statSync(path).isFile());
}
