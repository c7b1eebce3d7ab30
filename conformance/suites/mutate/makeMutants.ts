// Generates every mutant of a binding's spec and code. Code mutants come from the syntax tree of
// the user's TypeScript. Types, directives, imports, exports, assertions and thrown values are not
// mutated, because replay cannot observe them.

import { readFileSync } from 'node:fs';
import { basename, sep } from 'node:path';
import type { BoundModel } from '../../project/config/bindingFiles.ts';
import { readModule } from '../../tla/modules/readModule.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { behaviourSpec } from '../../tla/spec/behaviourSpec.ts';
import { readEffectiveCfg } from '../../tla/spec/effectiveCfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { isToolkit, mutantsOf, type Edit, type Mutant } from './edit.ts';
import { SourceText, specEdits, specOperators } from './specEdits.ts';
import {
  loadTypescriptParser,
  type SyntaxNode,
  type TypescriptParser,
} from './typescriptParser.ts';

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

// A probe replaces the mutated code with a throw, to show whether a replay reaches that code at
// all.
const probeExpression = '(() => { throw new Error("bisim: reached"); })()';
const probeStatement = 'throw new Error("bisim: reached");';

interface FileContext {
  readonly ts: TypescriptParser;
  readonly source: SyntaxNode;
  readonly file: string;
  readonly text: string;
  readonly edits: Edit[];
}

const binaryMutations: Readonly<Record<string, readonly [operator: string, to: string]>> = {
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
  const context: FileContext = { ts, source, file, text, edits: [] };
  visit(context, source, '');
  return context.edits;
}

function visit(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const { SyntaxKind: kinds } = context.ts;
  const { kind } = node;
  const isType = kind >= kinds['FirstTypeNode']! && kind <= kinds['LastTypeNode']!;
  const skippedKinds = [
    kinds['InterfaceDeclaration'],
    kinds['TypeAliasDeclaration'],
    kinds['ImportDeclaration'],
    kinds['ExportDeclaration'],
    kinds['ThrowStatement'],
  ];
  if (isType || skippedKinds.includes(kind) || isAssertion(context, node)) return;
  if (isDirective(context, node) || isModuleSyntax(context, node)) return;
  const name = nameOf(context, node) ?? enclosingName;
  mutate(context, node, name);
  context.ts.forEachChild(node, (child) => visit(context, child, name));
}

/** A statement that is only a string, such as `'use strict'`. */
function isDirective({ ts }: FileContext, node: SyntaxNode): boolean {
  return (
    node.kind === ts.SyntaxKind['ExpressionStatement'] &&
    childNode(node, 'expression')?.kind === ts.SyntaxKind['StringLiteral']
  );
}

/** The CommonJS forms of import and export declarations, and the helpers that compilers add. */
const moduleSyntaxPatterns = [
  /^(?:[\w.]*__exportStar\()?require\([^()]*\)(?:, exports\))?;?$/,
  /^Object\.defineProperty\(exports, ['"]__esModule['"]/,
  /^Object\.defineProperty\(exports, [^{]*\{\s*enumerable: true,\s*get: function \(\) \{\s*return [\w$.]+;\s*\}\s*\}\);?$/,
  /^var (__\w+) = \(this && this\.\1\)/,
  /^function _interopRequire\w+\(/,
];

function isModuleSyntax(context: FileContext, node: SyntaxNode): boolean {
  if (node.parent !== context.source) return false;
  const text = textOf(context, node);
  return moduleSyntaxPatterns.some((pattern) => pattern.test(text));
}

/** Such a statement is not dropped, but the value that it exports is mutated. */
function isExportAssignment(context: FileContext, node: SyntaxNode): boolean {
  return (
    node.parent === context.source &&
    /^(?:module\.)?exports(?:\.[\w$]+|\[[^\]]*\])?\s*=(?!=)/.test(textOf(context, node))
  );
}

/** Assertions guard against callers' mistakes, which the model never makes. */
function isAssertion(context: FileContext, node: SyntaxNode): boolean {
  const call =
    node.kind === context.ts.SyntaxKind['ExpressionStatement'] && childNode(node, 'expression');
  const callee = call && childNode(call, 'expression');
  return callee ? /^(assert|console\b)/.test(textOf(context, callee)) : false;
}

/** The name of a function, or of the constant that holds one. */
function nameOf({ ts, text, source }: FileContext, node: SyntaxNode): string | undefined {
  const kinds = ts.SyntaxKind;
  const namedKinds = [
    kinds['FunctionDeclaration'],
    kinds['VariableDeclaration'],
    kinds['MethodDeclaration'],
  ];
  const name = childNode(node, 'name');
  if (!name || !namedKinds.includes(node.kind) || name.kind !== kinds['Identifier'])
    return undefined;
  return text.slice(name.getStart(source), name.end);
}

function mutate(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const kinds = context.ts.SyntaxKind;
  switch (node.kind) {
    case kinds['IfStatement']:
      return mutateIf(context, node, enclosingName);
    case kinds['ConditionalExpression']:
    case kinds['WhileStatement']:
      return mutateCondition(
        context,
        childNode(node, 'condition') ?? childNode(node, 'expression'),
        enclosingName,
      );
    case kinds['BinaryExpression']:
      return mutateBinary(context, node, enclosingName);
    case kinds['NumericLiteral']:
      return mutateNumber(context, node, enclosingName);
    case kinds['ReturnStatement']:
      return mutateReturnValue(context, childNode(node, 'expression'), enclosingName);
    case kinds['ArrowFunction']:
      return mutateArrowFunction(context, node, enclosingName);
    case kinds['ObjectLiteralExpression']:
      return mutateObjectLiteral(context, node, enclosingName);
    case kinds['ExpressionStatement']:
      if (isExportAssignment(context, node)) return;
      return addEdit(context, 'drop-statement', node, ';', enclosingName, probeStatement);
    case kinds['ArrayLiteralExpression']:
      return (node['elements'] as readonly unknown[]).length > 0
        ? addEdit(context, 'empty-array', node, '[]', enclosingName)
        : undefined;
    case kinds['PropertyAccessExpression']:
      return mutateMinMax(context, node, enclosingName);
  }
}

const childNode = (node: SyntaxNode, name: string): SyntaxNode | undefined =>
  node[name] as SyntaxNode | undefined;

const textOf = ({ text, source }: FileContext, node: SyntaxNode): string =>
  text.slice(node.getStart(source), node.end);

function addEdit(
  context: FileContext,
  operator: string,
  node: SyntaxNode,
  replacement: string,
  enclosingName: string,
  probe = probeExpression,
): void {
  const [start, end] = [node.getStart(context.source), node.end];
  const { file } = context;
  const change = { start, end, replacement };
  context.edits.push({
    operator,
    file,
    inside: enclosingName,
    ...change,
    probe: { start, end, replacement: probe },
  });
}

/**
 * Negates a condition. An equality is skipped, because its comparison mutant is already its
 * negation.
 */
function mutateCondition(
  context: FileContext,
  test: SyntaxNode | undefined,
  enclosingName: string,
): void {
  const token = test && childNode(test, 'operatorToken');
  if (token && /^[=!]==?$/.test(textOf(context, token))) return;
  if (test)
    addEdit(context, 'negate-condition', test, `!(${textOf(context, test)})`, enclosingName);
}

function mutateIf(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const test = childNode(node, 'expression');
  mutateCondition(context, test, enclosingName);
  if (test) addEdit(context, 'skip-guard', test, 'false', enclosingName);
  const elseBranch = childNode(node, 'elseStatement');
  if (elseBranch) addEdit(context, 'drop-else', elseBranch, '{}', enclosingName, probeStatement);
}

function mutateBinary(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const token = childNode(node, 'operatorToken');
  const mutation = token && binaryMutations[textOf(context, token)];
  if (!token || !mutation) return;
  const [operator, replacement] = mutation;
  const { file } = context;
  const wholeExpression = {
    start: node.getStart(context.source),
    end: node.end,
    replacement: probeExpression,
  };
  const [start, end] = [token.getStart(context.source), token.end];
  context.edits.push({
    operator,
    file,
    inside: enclosingName,
    start,
    end,
    replacement,
    probe: wholeExpression,
  });
}

/** Mutates a number, unless it is a property name, or `void` discards it. */
function mutateNumber(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  if (node.parent && childNode(node.parent, 'name') === node) return;
  if (node.parent?.kind === context.ts.SyntaxKind['VoidExpression']) return;
  const value = Number(textOf(context, node));
  if (Number.isSafeInteger(value))
    addEdit(context, 'off-by-one', node, String(value + 1), enclosingName);
}

function mutateReturnValue(
  context: FileContext,
  value: SyntaxNode | undefined,
  enclosingName: string,
): void {
  if (value && !['undefined', 'void 0'].includes(textOf(context, value)))
    addEdit(context, 'return-undefined', value, 'undefined', enclosingName);
}

function mutateArrowFunction(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const body = childNode(node, 'body');
  if (body && body.kind !== context.ts.SyntaxKind['Block'])
    mutateReturnValue(context, body, enclosingName);
}

/** Drops each property that follows a spread, so that the value from the spread is retained. */
function mutateObjectLiteral(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const kinds = context.ts.SyntaxKind;
  const properties = node['properties'] as readonly SyntaxNode[];
  const spreadIndex = properties.findIndex(({ kind }) => kind === kinds['SpreadAssignment']);
  if (spreadIndex < 0) return;
  for (const property of properties.slice(spreadIndex + 1)) {
    const isAssignment = property.kind === kinds['PropertyAssignment'];
    const isShorthand = property.kind === kinds['ShorthandPropertyAssignment'];
    if (!isAssignment && !isShorthand) continue;
    const probe = `...${probeExpression}`;
    addEdit(context, 'drop-property', property, '...{}', enclosingName, probe);
  }
}

function mutateMinMax(context: FileContext, node: SyntaxNode, enclosingName: string): void {
  const text = textOf(context, node);
  const opposite = text === 'Math.min' ? 'Math.max' : text === 'Math.max' ? 'Math.min' : undefined;
  if (opposite) addEdit(context, 'min-max', node, opposite, enclosingName);
}

export interface GeneratedMutants {
  readonly mutants: readonly Mutant[];
  /** The original text of each source file, by path. */
  readonly texts: ReadonlyMap<string, string>;
  /** The filters of `only` that match no mutant or, without filters, the kinds that have none. */
  readonly emptyParts: readonly string[];
}

interface GenerateOptions {
  readonly spec: boolean;
  readonly code: boolean;
  /**
   * The values of `--only`: mutation operators, mutant ids or parts of file names. Empty means all.
   */
  readonly only: readonly string[];
  readonly jar?: string;
  readonly signal: AbortSignal;
}

export async function makeMutants(
  boundModel: BoundModel,
  options: GenerateOptions,
): Promise<GeneratedMutants> {
  validateOnlyFlag(options.only);
  const texts = new Map<string, string>();
  const spec = options.spec ? await collectSpecEdits(boundModel, options, texts) : [];
  const code = options.code ? collectCodeEdits(boundModel, texts) : [];
  const { root } = boundModel.files;
  const all = [
    ...mutantsOf('spec', spec, { root, texts }),
    ...mutantsOf('code', code, { root, texts }),
  ];
  const mutants = all.filter((each) => matchesFilter(each, options.only));
  const emptyParts =
    options.only.length > 0
      ? options.only.filter((filter) => !all.some((each) => matchesFilter(each, [filter])))
      : (['spec', 'code'] as const).filter(
          (kind) => options[kind] && !all.some((each) => each.kind === kind),
        );
  if (mutants.length > 0) return { mutants, texts, emptyParts };
  const filterText = options.only.length > 0 ? ` that --only ${options.only.join(', ')} names` : '';
  throw new UsageError(
    'no-mutants',
    `nothing to mutate${filterText}, so there is no score to report`,
    'Leave out --only, or bind actions whose code the binding imports.',
  );
}

const operators: readonly string[] = [...new Set([...specOperators, ...codeOperators])];

function validateOnlyFlag(only: readonly string[]): void {
  const empty = only.find((each) => each === '');
  if (empty === undefined) return;
  throw new UsageError('only', '--only names nothing', `Operators: ${operators.join(', ')}.`);
}

function matchesFilter({ operator, file, id }: Mutant, only: readonly string[]): boolean {
  if (only.length === 0) return true;
  return only.some((filter) =>
    operators.includes(filter)
      ? operator === filter
      : file.includes(filter) || id === filter || id.startsWith(`${filter}:`),
  );
}

async function collectSpecEdits(
  { files }: BoundModel,
  { jar, signal }: GenerateOptions,
  texts: Map<string, string>,
): Promise<Edit[]> {
  const { module, libraryPaths } = files;
  const source = { module, libraryPaths, signal, ...(jar !== undefined && { jar: { jar } }) };
  const cfg = readEffectiveCfg(files);
  const syntax = await loadSyntax(source);
  const sources = new Map<string, SourceText>();
  for (const path of specClosure(module, libraryPaths).files) {
    const text = readModule(path);
    texts.set(path, text);
    sources.set(basename(path, '.tla'), new SourceText(path, text));
  }
  return specEdits(syntax, sources, behaviourSpec(syntax, () => '', cfg).next);
}

/**
 * Mutates the code that the binding imports, except the binding itself, the toolkit, packages and
 * generated files.
 */
function collectCodeEdits(
  { closure, path, files }: BoundModel,
  texts: Map<string, string>,
): Edit[] {
  const ts = loadTypescriptParser(files.root);
  const userFiles = closure.files.filter(
    (file) =>
      file !== path &&
      /\.[cm]?[jt]sx?$/.test(file) &&
      !file.endsWith('.types.ts') &&
      !isToolkit(file) &&
      !file.split(sep).includes('node_modules'),
  );
  return userFiles.flatMap((file) => {
    const text = readFileSync(file, 'utf8');
    texts.set(file, text);
    return codeEdits(ts, file, text);
  });
}
