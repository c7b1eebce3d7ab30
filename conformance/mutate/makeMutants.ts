// Generates every mutant of a binding's spec and code. Code mutants come from the syntax tree of the user's
// TypeScript. Types, imports, assertions and thrown values are not mutated, because replay cannot observe them.

import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, sep } from 'node:path';
import type { BoundModel } from '../model/bindingFiles.ts';
import { specClosure } from '../sources/specClosure.ts';
import { UsageError } from '../sources/usageError.ts';
import { behaviourSpec } from '../spec/behaviourSpec.ts';
import { parseCfg } from '../spec/cfg.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import { isToolkit, mutantsOf, type Edit, type Mutant } from './edit.ts';
import { SourceText, specEdits, specOperators } from './specEdits.ts';
import { typescriptOf, type SyntaxNode, type TypescriptParser } from './typescriptParser.ts';

export const codeOperators = [
  'negate-condition',
  'skip-guard',
  'comparison',
  'logic',
  'arithmetic',
  'off-by-one',
  'return-undefined',
  'drop-property',
  'drop-statement',
  'empty-array',
  'drop-else',
  'min-max',
] as const;

const failing = '(() => { throw new Error("bisim: reached"); })()';
const failingStatement = 'throw new Error("bisim: reached");';

interface Reading {
  readonly ts: TypescriptParser;
  readonly source: SyntaxNode;
  readonly file: string;
  readonly text: string;
  readonly edits: Edit[];
}

const symbols: Readonly<Record<string, readonly [operator: string, to: string]>> = {
  '<': ['comparison', '<='],
  '<=': ['comparison', '<'],
  '>': ['comparison', '>='],
  '>=': ['comparison', '>'],
  '===': ['comparison', '!=='],
  '!==': ['comparison', '==='],
  '==': ['comparison', '!='],
  '!=': ['comparison', '=='],
  '&&': ['logic', '||'],
  '||': ['logic', '&&'],
  '??': ['logic', '&&'],
  '+': ['arithmetic', '-'],
  '-': ['arithmetic', '+'],
  '*': ['arithmetic', '+'],
};

export function codeEdits(ts: TypescriptParser, file: string, text: string): Edit[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const reading: Reading = { ts, source, file, text, edits: [] };
  visit(reading, source, '');
  return reading.edits;
}

function visit(r: Reading, node: SyntaxNode, inside: string): void {
  const { SyntaxKind: kinds } = r.ts;
  const { kind } = node;
  const isType = kind >= kinds['FirstTypeNode']! && kind <= kinds['LastTypeNode']!;
  const passedOver = [
    kinds['InterfaceDeclaration'],
    kinds['TypeAliasDeclaration'],
    kinds['ImportDeclaration'],
    kinds['ExportDeclaration'],
    kinds['ThrowStatement'],
  ];
  if (isType || passedOver.includes(kind) || isAssertion(r, node)) return;
  const name = nameOf(r, node) ?? inside;
  mutate(r, node, name);
  r.ts.forEachChild(node, (each) => visit(r, each, name));
}

/** Assertions guard against callers' mistakes, which the model never makes. */
function isAssertion(r: Reading, node: SyntaxNode): boolean {
  const call = node.kind === r.ts.SyntaxKind['ExpressionStatement'] && part(node, 'expression');
  const callee = call && part(call, 'expression');
  return callee ? /^(assert|console\b)/.test(textOf(r, callee)) : false;
}

/** The name of a function, or of the constant that holds one. */
function nameOf({ ts, text, source }: Reading, node: SyntaxNode): string | undefined {
  const kinds = ts.SyntaxKind;
  const named = [
    kinds['FunctionDeclaration'],
    kinds['VariableDeclaration'],
    kinds['MethodDeclaration'],
  ];
  const name = part(node, 'name');
  if (!name || !named.includes(node.kind) || name.kind !== kinds['Identifier']) return undefined;
  return text.slice(name.getStart(source), name.end);
}

function mutate(r: Reading, node: SyntaxNode, inside: string): void {
  const kinds = r.ts.SyntaxKind;
  switch (node.kind) {
    case kinds['IfStatement']:
      return ifStatement(r, node, inside);
    case kinds['ConditionalExpression']:
    case kinds['WhileStatement']:
      return condition(r, part(node, 'condition') ?? part(node, 'expression'), inside);
    case kinds['BinaryExpression']:
      return binary(r, node, inside);
    case kinds['NumericLiteral']:
      return numeral(r, node, inside);
    case kinds['ReturnStatement']:
      return returned(r, part(node, 'expression'), inside);
    case kinds['ArrowFunction']:
      return arrow(r, node, inside);
    case kinds['ObjectLiteralExpression']:
      return objectLiteral(r, node, inside);
    case kinds['ExpressionStatement']:
      return add(r, 'drop-statement', node, ';', inside, failingStatement);
    case kinds['ArrayLiteralExpression']:
      return (node['elements'] as readonly unknown[]).length > 0
        ? add(r, 'empty-array', node, '[]', inside)
        : undefined;
    case kinds['PropertyAccessExpression']:
      return minMax(r, node, inside);
  }
}

const part = (node: SyntaxNode, name: string): SyntaxNode | undefined =>
  node[name] as SyntaxNode | undefined;

const textOf = ({ text, source }: Reading, node: SyntaxNode): string =>
  text.slice(node.getStart(source), node.end);

function add(
  r: Reading,
  operator: string,
  node: SyntaxNode,
  replacement: string,
  inside: string,
  probe = failing,
): void {
  const [start, end] = [node.getStart(r.source), node.end];
  const { file } = r;
  const piece = { start, end, replacement };
  r.edits.push({ operator, file, inside, ...piece, probe: { start, end, replacement: probe } });
}

/**
 * Negates a condition. An equality is skipped, because its comparison mutant is already its
 * negation.
 */
function condition(r: Reading, test: SyntaxNode | undefined, inside: string): void {
  const token = test && part(test, 'operatorToken');
  if (token && /^[=!]==?$/.test(textOf(r, token))) return;
  if (test) add(r, 'negate-condition', test, `!(${textOf(r, test)})`, inside);
}

function ifStatement(r: Reading, node: SyntaxNode, inside: string): void {
  const test = part(node, 'expression');
  condition(r, test, inside);
  if (test) add(r, 'skip-guard', test, 'false', inside);
  const otherwise = part(node, 'elseStatement');
  if (otherwise) add(r, 'drop-else', otherwise, '{}', inside, failingStatement);
}

function binary(r: Reading, node: SyntaxNode, inside: string): void {
  const token = part(node, 'operatorToken');
  const found = token && symbols[textOf(r, token)];
  if (!token || !found) return;
  const [operator, to] = found;
  const { file } = r;
  const whole = { start: node.getStart(r.source), end: node.end, replacement: failing };
  const [start, end] = [token.getStart(r.source), token.end];
  r.edits.push({ operator, file, inside, start, end, replacement: to, probe: whole });
}

/** Mutates a number, unless it is a property name rather than a value. */
function numeral(r: Reading, node: SyntaxNode, inside: string): void {
  if (node.parent && part(node.parent, 'name') === node) return;
  const value = Number(textOf(r, node));
  if (Number.isSafeInteger(value)) add(r, 'off-by-one', node, String(value + 1), inside);
}

function returned(r: Reading, value: SyntaxNode | undefined, inside: string): void {
  if (value && textOf(r, value) !== 'undefined')
    add(r, 'return-undefined', value, 'undefined', inside);
}

function arrow(r: Reading, node: SyntaxNode, inside: string): void {
  const body = part(node, 'body');
  if (body && body.kind !== r.ts.SyntaxKind['Block']) returned(r, body, inside);
}

/** Drops each property that follows a spread, so that the value from the spread is retained. */
function objectLiteral(r: Reading, node: SyntaxNode, inside: string): void {
  const kinds = r.ts.SyntaxKind;
  const properties = node['properties'] as readonly SyntaxNode[];
  const spread = properties.findIndex(({ kind }) => kind === kinds['SpreadAssignment']);
  if (spread < 0) return;
  for (const property of properties.slice(spread + 1)) {
    const isSet = property.kind === kinds['PropertyAssignment'];
    const isShort = property.kind === kinds['ShorthandPropertyAssignment'];
    if (!isSet && !isShort) continue;
    const probe = `...${failing}`;
    add(r, 'drop-property', property, '...{}', inside, probe);
  }
}

function minMax(r: Reading, node: SyntaxNode, inside: string): void {
  const text = textOf(r, node);
  const other = text === 'Math.min' ? 'Math.max' : text === 'Math.max' ? 'Math.min' : undefined;
  if (other) add(r, 'min-max', node, other, inside);
}

export interface Made {
  readonly mutants: readonly Mutant[];
  /** The text of each file. */
  readonly texts: ReadonlyMap<string, string>;
}

interface MakeOptions {
  readonly spec: boolean;
  readonly code: boolean;
  /** Operators or parts of file names. Empty means all. */
  readonly only: readonly string[];
  readonly jar?: string;
  readonly signal: AbortSignal;
}

export async function makeMutants(bound: BoundModel, o: MakeOptions): Promise<Made> {
  checkOnly(o.only);
  const texts = new Map<string, string>();
  const spec = o.spec ? await editsOfSpec(bound, o, texts) : [];
  const code = o.code ? editsOfCode(bound, texts) : [];
  const { root } = bound.files;
  const all = [
    ...mutantsOf('spec', spec, { root, texts }),
    ...mutantsOf('code', code, { root, texts }),
  ];
  const mutants = all.filter((each) => isWanted(each, o.only));
  if (mutants.length > 0) return { mutants, texts };
  const what = o.only.length > 0 ? ` that --only ${o.only.join(', ')} names` : '';
  throw new UsageError(
    'no-mutants',
    `nothing to mutate${what}, so there is no score to report`,
    'Leave out --only, or bind actions whose code the binding imports.',
  );
}

const operators: readonly string[] = [...new Set([...specOperators, ...codeOperators])];

function checkOnly(only: readonly string[]): void {
  const wrong = only.find((each) => each === '');
  if (wrong === undefined) return;
  throw new UsageError('only', '--only names nothing', `Operators: ${operators.join(', ')}.`);
}

function isWanted({ operator, file, id }: Mutant, only: readonly string[]): boolean {
  if (only.length === 0) return true;
  return only.some((each) =>
    operators.includes(each)
      ? operator === each
      : file.includes(each) || id === each || id.startsWith(`${each}:`),
  );
}

async function editsOfSpec(
  { files }: BoundModel,
  { jar, signal }: MakeOptions,
  texts: Map<string, string>,
): Promise<Edit[]> {
  const { module, libraryPaths } = files;
  const source = { module, libraryPaths, signal, ...(jar !== undefined && { jar: { jar } }) };
  const cfg = parseCfg(readCfgText(files.cfg), files.cfg);
  const syntax = await loadSyntax(source);
  const sources = new Map<string, SourceText>();
  for (const path of specClosure(module, libraryPaths).files) {
    const text = await readFile(path, 'utf8');
    texts.set(path, text);
    sources.set(basename(path, '.tla'), new SourceText(path, text));
  }
  return specEdits(syntax, sources, behaviourSpec(syntax, () => '', cfg).next);
}

/**
 * Mutates the code that the binding imports, except the binding itself, the toolkit, packages and
 * generated files.
 */
function editsOfCode({ closure, path, files }: BoundModel, texts: Map<string, string>): Edit[] {
  const ts = typescriptOf(files.root);
  const own = closure.files.filter(
    (each) =>
      each !== path &&
      /\.[cm]?[jt]sx?$/.test(each) &&
      !each.endsWith('.types.ts') &&
      !isToolkit(each) &&
      !each.split(sep).includes('node_modules'),
  );
  return own.flatMap((each) => {
    const text = readFileSync(each, 'utf8');
    texts.set(each, text);
    return codeEdits(ts, each, text);
  });
}
