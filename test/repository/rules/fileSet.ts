/**
 * The input of the tidy rules, which lint the repository. It consists only of paths and texts, so
 * that a test can plant a violation in an in-memory file set.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path/posix';
import ts from 'typescript';

/** Maps each path, relative to the repository root and with forward slashes, to the file's text. */
export type FileSet = ReadonlyMap<string, string>;

/** A rule violation, with the message shown to the developer. */
export interface Violation {
  readonly path: string;
  readonly message: string;
}

export type Rule = (files: FileSet) => Violation[];

function listWithGit(root: string): string[] {
  return execFileSync('git', ['ls-files', '-z', '-co', '--exclude-standard'], {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  }).split('\0');
}

/** Lists every file outside the folders that .gitignore names. Used in a source archive. */
function listWithoutGit(root: string): string[] {
  const ignored = new Set(readFileSync(join(root, '.gitignore'), 'utf8').split(/\/?\r?\n/));
  const list = (folder: string): string[] =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (ignored.has(entry.name) || ignored.has(path)) return [];
      return entry.isDirectory() ? list(path) : [path];
    });
  return list('');
}

/** Reads every tracked or new text file that git does not ignore. */
export function readRepository(root: string): FileSet {
  const paths = existsSync(join(root, '.git')) ? listWithGit(root) : listWithoutGit(root);
  const files = new Map<string, string>();
  for (const path of paths.sort()) {
    if (!/\.(tsx?|js|tla|cfg|json|md|txt|mjs|py|go|rs|java|[ch]|transcript)$/.test(path)) continue;
    // These are users' projects, with the index files, aliases and packages that the rules forbid here.
    if (path.startsWith('test/released/pairs/')) continue;
    const text = readIfExists(join(root, path));
    if (text !== undefined) files.set(path, text);
  }
  return files;
}

// Returns undefined for a file that git still lists but that was deleted from the working tree.
function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

export function isCode(path: string): boolean {
  return /\.(tsx?|js)$/.test(path) && !path.endsWith('.d.ts');
}

const parsed = new Map<string, ts.SourceFile>();

export function parse(path: string, text: string): ts.SourceFile {
  const key = `${path}\0${text}`;
  let source = parsed.get(key);
  if (!source) {
    const options = {
      languageVersion: ts.ScriptTarget.ES2023,
      jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
    };
    source = ts.createSourceFile(path, text, options, true);
    parsed.set(key, source);
  }
  return source;
}

const scanned = new Map<string, readonly ts.FileReference[]>();

/**
 * Returns a file's imports, including type imports. Relative imports are resolved to repository
 * paths, and others are returned as written.
 */
export function importsOf(path: string, text: string): { target: string; relative: boolean }[] {
  if (!scanned.has(text)) scanned.set(text, ts.preProcessFile(text, true, true).importedFiles);
  return scanned
    .get(text)!
    .map(({ fileName }) =>
      fileName.startsWith('.')
        ? { target: normalize(join(dirname(path), fileName)), relative: true }
        : { target: fileName, relative: false },
    );
}

/** Returns the names that a file exports. `kind` distinguishes values from types. */
export function exportsOf(
  path: string,
  text: string,
): { name: string; kind: 'value' | 'type'; reExport: boolean }[] {
  const found: { name: string; kind: 'value' | 'type'; reExport: boolean }[] = [];
  for (const statement of parse(path, text).statements) {
    if (ts.isExportDeclaration(statement)) {
      const reExport = statement.moduleSpecifier !== undefined;
      if (!statement.exportClause) found.push({ name: '*', kind: 'value', reExport });
      else if (ts.isNamedExports(statement.exportClause)) {
        for (const element of statement.exportClause.elements) {
          const kind = statement.isTypeOnly || element.isTypeOnly ? 'type' : 'value';
          found.push({ name: element.name.text, kind, reExport });
        }
      }
    } else if (ts.isExportAssignment(statement)) {
      found.push({ name: 'default', kind: 'value', reExport: false });
    } else found.push(...declaredExports(statement));
  }
  return found;
}

function declaredExports(
  statement: ts.Statement,
): { name: string; kind: 'value' | 'type'; reExport: boolean }[] {
  const modifiers = ts.canHaveModifiers(statement) ? (ts.getModifiers(statement) ?? []) : [];
  if (!modifiers.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)) return [];
  if (modifiers.some(({ kind }) => kind === ts.SyntaxKind.DefaultKeyword)) {
    return [{ name: 'default', kind: 'value', reExport: false }];
  }
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations.map((declaration) => ({
      name: declaration.name.getText(),
      kind: 'value' as const,
      reExport: false,
    }));
  }
  const kind =
    ts.isInterfaceDeclaration(statement) || ts.isTypeAliasDeclaration(statement) ? 'type' : 'value';
  const name = (statement as ts.DeclarationStatement).name?.getText() ?? '';
  return [{ name, kind, reExport: false }];
}
