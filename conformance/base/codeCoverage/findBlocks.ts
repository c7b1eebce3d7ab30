/**
 * Finds the functions and branches of a script. V8's own ranges will not do: it omits those that ran
 * as often as their parent, and adds some without code, such as the brace after a `return`.
 */
import { parse, type AnyNode } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import type { CodeBlock } from './codeCoverage.ts';

export interface ScriptBlock extends Pick<CodeBlock, 'excuse'> {
  readonly start: number;
  readonly end: number;
  /** The start of the function, or of the statement or expression that branches. */
  readonly origin: number;
  readonly functionName?: string;
  /** The nodes from the outermost statement down to the first one of the block. */
  readonly path: readonly AnyNode[];
}

/** Returns outer blocks before inner ones. */
export function findBlocks(code: string): ScriptBlock[] {
  const lenient = { allowImportExportEverywhere: true, allowAwaitOutsideFunction: true };
  const tree = parse(code, { ecmaVersion: 'latest', allowReturnOutsideFunction: true, ...lenient });
  const blocks: ScriptBlock[] = [];
  fullAncestor(tree, (node, _, ancestors) => {
    if ('params' in node) {
      const { key, id } = ancestors.at(-2) as { key?: AnyNode; id?: AnyNode };
      const name = node.id ?? key ?? id;
      const functionName = name ? code.slice(name.start, name.end) : '(anonymous)';
      const { start, end } = node.body;
      blocks.push({ start, end, origin: node.start, functionName, path: ancestors.slice(1) });
    }
    for (const arm of armsOf(node)) {
      const body = arm.flatMap(statementsOf);
      if (body.length === 0) continue;
      const [start, end] = [body[0]!.start, body.at(-1)!.end];
      const path = [...ancestors.slice(1), arm[0]!, body[0]!];
      blocks.push({ start, end, origin: node.start, path, excuse: excuseOf(body, path, code) });
    }
  });
  return blocks.sort((a, b) => a.start - b.start || b.end - a.end);
}

const statementsOf = (node: AnyNode | null | undefined): AnyNode | AnyNode[] =>
  node?.type === 'BlockStatement' ? node.body : (node ?? []);

function armsOf(node: AnyNode): (AnyNode | null | undefined)[][] {
  if (node.type === 'IfStatement' || node.type === 'ConditionalExpression')
    return [[node.consequent], [node.alternate]];
  if (node.type === 'LogicalExpression') return [[node.right]];
  if (node.type === 'SwitchCase') return [node.consequent, ...continuations(node.consequent)];
  if (node.type === 'BlockStatement') return continuations(node.body);
  return /^(For|While|Catch)/.test(node.type) && 'body' in node ? [[node.body as AnyNode]] : [];
}

/** What follows a statement that may leave its block, as a guard does, is a branch too. */
function continuations(statements: readonly AnyNode[]): AnyNode[][] {
  const run = statements.filter(({ type }) => !/^(FunctionDeclaration|Empty)/.test(type));
  const branching = /^(If|For|While|DoWhile|Switch|Try|Labeled)/;
  return run.flatMap(({ type }, i) => (branching.test(type) ? [run.slice(i + 1)] : []));
}

/** A transpiler writes the call of an import as `(0, _module.name)(…)`. */
const failingCall =
  /^(return |throw )?(\(0, )?[\w.]*(assertNever|unreachable|exhaustive\w*|absurd|panic|assert[\w.]*\.fail)\)?\(/i;
const impossibleState =
  /(new |['"`]|: )unreachable|impossible(?! to)|invariant|assertion|exhaustive|corrupt|\bbug\b|(never|not|'t) (happen|be reached)/i;

/** Tells an assertion from a refusal. In doubt, a `throw` is a refusal, and has to run. */
function excuseOf(body: AnyNode[], path: AnyNode[], code: string): string | undefined {
  if (body.slice(0, -1).some(({ type }) => type !== 'VariableDeclaration')) return undefined;
  const text = code.slice(body.at(-1)!.start, body.at(-1)!.end);
  const owner = path.at(-3)!;
  const isDefault = owner.type === 'SwitchCase' && !owner.test;
  const isImpossible =
    path.some((node) => 'params' in node && /^(assert|invariant)$/.test(node.id?.name ?? '')) ||
    impossibleState.test(text) ||
    (isDefault && /un(known|handled|expected)/i.test(text));
  if (failingCall.test(text) || (text.startsWith('throw') && isImpossible))
    return 'throws for an impossible state';
  if (/^throw \w+;?$/.test(text) && path.some(({ type }) => type === 'CatchClause'))
    return 'only passes on an error';
  const isBuiltIn = /^throw new (Type|Range)?Error\(/.test(text);
  return isBuiltIn && isPostcondition(path) ? 'checks a postcondition' : undefined;
}

/** An `if` that ends a function, after the function has assigned to something, can refuse nothing. */
function isPostcondition(path: readonly AnyNode[]): boolean {
  const [outer, block, check] = path.slice(-5);
  if (check?.type !== 'IfStatement' || check.alternate || block?.type !== 'BlockStatement')
    return false;
  const assigns = (node: AnyNode): boolean =>
    node.type === 'ExpressionStatement' && /^(Assignment|Update)/.test(node.expression.type);
  return 'params' in outer! && block.body.at(-1) === check && block.body.some(assigns);
}
