/**
 * Rules for individual files: export style, and the purity of src/protocol and src/item where the
 * compiler's `lib` setting cannot enforce it.
 */
import ts from 'typescript';
import { engineEntries } from './directoryLayers.ts';
import type { FileSet, Violation } from './fileSet.ts';
import { exportsOf, isCode, parse } from './fileSet.ts';
import { directoryOf } from './importRules.ts';

/** An accidentally emptied page would still pass the link check. */
export function pagesHaveText(files: FileSet): Violation[] {
  return [...files]
    .filter(([path, text]) => path.endsWith('.md') && text.trim() === '')
    .map(([path]) => ({ path, message: 'is an empty page' }));
}

/**
 * Only named exports are allowed, except in config files and scripts, whose tools require a default
 * export.
 */
export function noDefaultExports(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    if (
      !isCode(path) ||
      /^(scripts\/|(test\/released\/project\/|test\/toolkit\/examples\/\w+\/|conformance\/templates\/.+\/)?[^/]+\.config\.[jt]s$)/.test(
        path,
      )
    )
      continue;
    // The inputs of transcripts are users' programs, in which a binding may be the default export.
    if (path.startsWith('test/toolkit/transcripts/cases/')) continue;
    // Parsing is most of the cost, and few files have these words.
    if (!/\bdefault\b|\bexport\s*=/.test(text)) continue;
    if (exportsOf(path, text).some(({ name }) => name === 'default')) {
      violations.push({ path, message: 'has a default export' });
    }
  }
  return violations;
}

/** Only the published entry points may consist solely of re-exports. */
export function onlyEntriesAreBarrels(files: FileSet): Violation[] {
  const entries = publishedEntries(files);
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    if (!isCode(path) || entries.has(path) || path.startsWith(engineEntries)) continue;
    if (/(^|\/)index\.[jt]s$/.test(path)) {
      violations.push({ path, message: 'is an index file; only conformance/index.ts is one' });
      continue;
    }
    if (!/\bexport\s*(type\s*)?[{*]/.test(text)) continue;
    const exported = exportsOf(path, text);
    const reExports = exported.filter(({ reExport }) => reExport);
    const hasExportStar = reExports.some(({ name }) => name === '*');
    if (hasExportStar || (reExports.length > 0 && reExports.length === exported.length)) {
      violations.push({ path, message: 'only re-exports other files' });
    }
  }
  return violations;
}

function publishedEntries(files: FileSet): Set<string> {
  const manifest = files.get('package.json') ?? '{}';
  const built = [...manifest.matchAll(/"\.\/dist\/((?:conformance|src)\/[\w/]+)\.js"/g)];
  return new Set(['conformance/index.ts', ...built.map(([, stem]) => `${stem ?? ''}.ts`)]);
}

const impureNames = new Set([
  'Date',
  'performance',
  'process',
  'globalThis',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'fetch',
  'crypto',
  'console',
  'require',
]);

/** Pure code must receive time, randomness and effects as arguments, never through globals. */
export function pureDirectoriesArePure(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  for (const [path, text] of files) {
    const directory = directoryOf(path);
    if (!isCode(path) || !path.startsWith('src/') || !['protocol', 'item'].includes(directory))
      continue;
    const source = parse(path, text);
    const declared = declaredNames(source);
    const visit = (node: ts.Node): void => {
      const name = impureFeatureOf(node);
      if (name && !declared.has(name)) {
        const line = source.getLineAndCharacterOfPosition(node.getStart()).line + 1;
        violations.push({ path, message: `line ${line} uses ${name} in a pure directory` });
      }
      ts.forEachChild(node, visit);
    };
    visit(source);
  }
  return violations;
}

// Returns locally declared names, so that a parameter called `process` is not mistaken for Node's.
function declaredNames(source: ts.SourceFile): Set<string> {
  const names = new Set<string>();
  const visit = (node: ts.Node): void => {
    const declares =
      ts.isParameter(node) || ts.isVariableDeclaration(node) || ts.isBindingElement(node);
    if (declares && ts.isIdentifier(node.name)) names.add(node.name.text);
    ts.forEachChild(node, visit);
  };
  visit(source);
  return names;
}

function impureFeatureOf(node: ts.Node): string | undefined {
  if (ts.isAwaitExpression(node)) return 'await';
  if (node.kind === ts.SyntaxKind.AsyncKeyword) return 'async';
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
    return 'import()';
  }
  if (!ts.isIdentifier(node)) return undefined;
  const parent = node.parent;
  if (ts.isPropertyAccessExpression(parent) && parent.name === node) {
    return node.text === 'random' && parent.expression.getText() === 'Math'
      ? 'Math.random'
      : undefined;
  }
  if (ts.isQualifiedName(parent) || isMemberName(parent, node)) return undefined;
  return impureNames.has(node.text) ? node.text : undefined;
}

// Matches member names, as in `{ process: 1 }`, `interface Call { process: number }` and classes.
function isMemberName(parent: ts.Node, node: ts.Identifier): boolean {
  const isMember =
    ts.isPropertyAssignment(parent) ||
    ts.isPropertySignature(parent) ||
    ts.isPropertyDeclaration(parent) ||
    ts.isMethodDeclaration(parent) ||
    ts.isMethodSignature(parent);
  return isMember && (parent as ts.NamedDeclaration).name === node;
}
