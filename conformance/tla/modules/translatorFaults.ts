/**
 * Finds the shapes of algorithm that the PlusCal translator gets wrong without an error. Both
 * checkers would read that one translation, and agree on a wrong verdict. The numbers are those of
 * the reports at github.com/tlaplus/tlaplus/issues.
 */
import { expandTabs } from '../../base/errors/diagnostic.ts';
import {
  callsIn,
  namesUsedIn,
  nodesIn,
  type Algorithm,
  type AlgorithmNode,
  type Declaration,
  type Expression,
  type Macro,
  type Place,
  type Procedure,
  type Process,
} from './algorithmTree.ts';
import { withoutComments } from './specText.ts';
import { createTokenizer } from './tokenizer.ts';

export interface TranslatorFault {
  readonly place: Place;
  /** Continues "the PlusCal translator would". */
  readonly effect: string;
  readonly wayAround: string;
  /** Such a fault matters only to a check of temporal properties. */
  readonly isOfFairness?: true;
}

interface TranslatedAlgorithm extends Algorithm {
  /** The module before its translation, to which the places refer. */
  readonly source: string;
  readonly translated: string;
}

type Rule = (algorithm: TranslatedAlgorithm) => Iterable<TranslatorFault>;

const variablesOf = (scope: Procedure | Process): readonly Declaration[] =>
  scope.kind === 'Procedure' ? [...scope.params, ...scope.decls] : scope.decls;

const declares = (scope: Procedure | Process, name: string): boolean =>
  variablesOf(scope).some((each) => each.var === name);

/** The named procedures, and those to which they lead. */
function reachedFrom(
  names: readonly string[],
  { tree }: Algorithm,
  calleesOf: (procedure: Procedure) => readonly string[],
): Set<string> {
  const reached = new Set(names);
  for (const name of reached) {
    const procedure = tree.prcds.find((each) => each.name === name)!;
    for (const callee of calleesOf(procedure)) reached.add(callee);
  }
  return reached;
}

const calleesOf = (scope: Procedure | Process): string[] => callsIn(scope).map(({ to }) => to);

const tokenize = createTokenizer(/\w+|<<|>>|\S/);

/** The arguments of each call of a macro in this text. Its declaration counts as a call. */
function argumentLists(name: string, text: string): string[][] {
  const tokens = [...tokenize(text)]
    .filter(({ kind }) => kind !== 'comment')
    .map((each) => each.text);
  return tokens.flatMap((token, start) => {
    if (token !== name || tokens[start + 1] !== '(') return [];
    const args = [''];
    let depth = 0;
    for (const each of tokens.slice(start + 2)) {
      depth += depthChange(each);
      if (depth < 0) break;
      if (depth === 0 && each === ',') args.push('');
      else args[args.length - 1] += each;
    }
    return [args];
  });
}

function depthChange(token: string): number {
  if (['(', '[', '{', '<<'].includes(token)) return 1;
  return [')', ']', '}', '>>'].includes(token) ? -1 : 0;
}

function textBetween(source: string, start: Place, end: Place): string {
  const lines = source
    .split(/\r\n|\r|\n/)
    .slice(start.line - 1, end.line)
    .map(expandTabs);
  const upToEnd = lines.with(-1, lines.at(-1)!.slice(0, end.col - 1));
  return upToEnd.join('\n').slice(start.col - 1);
}

/** The names that the macros which this one calls, directly or not, take from their surroundings. */
function freeNamesBelow(macro: Macro, algorithm: TranslatedAlgorithm): Set<string> {
  const { macros } = algorithm.tree;
  const text = textBetween(algorithm.source, macro, macro.end);
  const names = macros
    .slice(0, macros.indexOf(macro))
    .filter(({ name }) => argumentLists(name, text).length > 0)
    .flatMap((inner) => [
      ...namesUsedIn(inner.body).difference(new Set(inner.params)),
      ...freeNamesBelow(inner, algorithm),
    ]);
  return new Set(names);
}

/** #1224: a macro's parameters are substituted as text, also into the macros that it calls. */
const capturedNames: Rule = function* (algorithm) {
  const { tree, source } = algorithm;
  for (const macro of tree.macros) {
    const { name, params, body } = macro;
    const calls = argumentLists(name, textBetween(source, macro, tree.end));
    const replaced = params.filter((each, i) => calls.some((args) => args[i] !== each));
    for (const node of nodesIn(body)) {
      if (node.kind !== 'With' || !replaced.includes(node.var)) continue;
      if (!namesUsedIn(node.Do).has(node.var)) continue;
      const effect = `replace the ${node.var} of the with on line ${node.line} by the argument of the macro ${name}`;
      const wayAround = `Give the parameter ${node.var} of ${name} another name.`;
      yield { place: macro, effect, wayAround };
    }
    for (const each of freeNamesBelow(macro, algorithm).intersection(new Set(replaced))) {
      const effect = `replace ${each} by the argument of the macro ${name} also in the macros that ${name} calls`;
      const wayAround = `Give the parameter ${each} of ${name} another name. If they need its value, pass that as an argument.`;
      yield { place: macro, effect, wayAround };
    }
  }
};

/** #431 and #584: a call within a macro does not count for the fairness of its process. */
const lostFairness: Rule = function* (algorithm) {
  for (const process of algorithm.tree.procs ?? []) {
    if (process.fairness === 0) continue;
    const called = reachedFrom(calleesOf(process), algorithm, calleesOf);
    const fair = reachedFrom(process.proceduresCalled, algorithm, (each) => each.proceduresCalled);
    for (const macro of algorithm.tree.macros) {
      const call = callsIn(macro).find(({ to }) => called.has(to) && !fair.has(to));
      if (call === undefined) continue;
      const effect = `omit the fairness of ${call.to} for the process ${process.name}, because the call is in the macro ${macro.name}`;
      const wayAround = `Write the call of ${call.to} where ${macro.name} is used, and not in the macro.`;
      yield { place: call, effect, wayAround, isOfFairness: true };
    }
  }
};

/** Without processes, the fairness is always that of `Next`. */
const ignoredExclusion: Rule = function* ({ tree, fairnessOption, lastMinusLabels }) {
  if (tree.procs !== undefined || ['', 'nof'].includes(fairnessOption)) return;
  const excluded = [...tree.prcds.flatMap((each) => each.minusLabels), ...lastMinusLabels];
  for (const node of nodesIn(tree)) {
    if (node.kind !== 'LabeledStmt' || !excluded.includes(node.label)) continue;
    const effect = `make the label ${node.label} fair despite its -, because the algorithm has no process`;
    const wayAround = 'Put the body into one fair process, and begin with --algorithm.';
    yield { place: node, effect, wayAround, isOfFairness: true };
  }
};

/** #606: `call` directly before `return` does not restore the parameters of the caller. */
const lostParameters: Rule = function* (algorithm) {
  for (const procedure of algorithm.tree.prcds) {
    const { name, params } = procedure;
    const calls = callsIn(procedure);
    const returning = calls.filter(({ kind }) => kind !== 'CallReturn').map(({ to }) => to);
    if (params.length === 0 || !reachedFrom(returning, algorithm, calleesOf).has(name)) continue;
    for (const call of calls) {
      if (call.kind !== 'CallReturn' || call.to === name) continue;
      const effect = `not restore the parameters of the recursive procedure ${name} after this call and return`;
      yield { place: call, effect, wayAround: 'Put a label before the return.' };
    }
  }
};

/** `goto Done` directly after a call is not noticed, so the end would be a deadlock. */
const lostTermination: Rule = function* ({ tree, omitsTermination }) {
  if (!omitsTermination) return;
  for (const call of callsIn([tree.procs, tree.body])) {
    if (call.after !== 'Done') continue;
    const effect = 'take the goto Done after this call for a deadlock';
    yield { place: call, effect, wayAround: 'Put a label before the goto.' };
  }
};

/** #178: of several local variables with one name, any other scope gets the last. */
const ambiguousLocals: Rule = function* ({ tree }) {
  const scopes = [...tree.prcds, ...(tree.procs ?? [])];
  for (const scope of scopes) {
    for (const name of namesUsedIn(scope.body)) {
      const owners = scopes.filter((each) => declares(each, name));
      if (owners.length < 2 || owners.includes(scope)) continue;
      const names = owners.map((each) => each.name).join(' and ');
      const effect = `let ${scope.name} always use the same ${name}, although ${names} each have their own`;
      const wayAround = `Give these variables different names, or make ${name} a global function of the process.`;
      yield { place: scope, effect, wayAround };
    }
  }
};

/** A label is renamed if something else has its name, but the strings that name it are not. */
const renamedLabels: Rule = function* ({ tree, source, translated }) {
  const outside = withoutComments(source.replace(/BEGIN TRANSLATION[^]*END TRANSLATION/, ''), ' ');
  const words = new Set([...tokenize(outside)].map(({ text }) => text)).union(namesUsedIn(tree));
  if (!words.has('pc')) return;
  const renamings = /^\\\* Label (\w+) .*?at line (\d+) col (\d+) changed to (\w+)/gm;
  for (const [, name, line, col, newName] of translated.matchAll(renamings)) {
    // A spec that has the new name was written with the renaming in mind.
    if (!words.has(`"${name}"`) || words.has(`"${newName}"`)) continue;
    const effect = `rename this label to ${newName}, since something else is called ${name}, so that a test of pc for "${name}" would miss it`;
    const place = { line: Number(line), col: Number(col) };
    yield { place, effect, wayAround: 'Give this label a name of its own.' };
  }
};

/** In a set of processes, the S of `x \in S` is evaluated for just one of them. */
const sharedChoices: Rule = function* ({ tree }) {
  for (const { decls, isEq: isSingle } of tree.procs ?? []) {
    if (isSingle) continue;
    const differing = new Set<string>();
    for (const declaration of decls) {
      const names = namesUsedIn(declaration.val);
      const [other] = names.intersection(differing);
      if (!declaration.isEq && other !== undefined) {
        const effect = `choose ${declaration.var} for all processes by the ${other} of just one`;
        const wayAround = `Choose ${declaration.var} in the first step, by a with.`;
        yield { place: declaration, effect, wayAround };
      }
      if (!declaration.isEq || other !== undefined || names.has('self'))
        differing.add(declaration.var);
    }
  }
};

const looserThanEquality = /^(\/\\|\\\/|=>|<=>|\\(land|lor|equiv))$/;
/** These extend as far to the right as they can. */
const openConstruct = /^(IF|CASE|LET|CHOOSE|\\A|\\E|\\forall|\\exists)$/;

/** The operator at which the right side of `x = …` would end early. */
function splittingOperator({ lines }: Expression): string | undefined {
  let depth = 0;
  for (const [index, token] of lines.flat().entries()) {
    depth += depthChange(token);
    if (depth > 0) continue;
    if (openConstruct.test(token)) return undefined;
    // The first token begins a bulleted list.
    if (looserThanEquality.test(token)) return index === 0 ? undefined : token;
  }
  return undefined;
}

/** The expressions that follow `x =` or `x' =` in the translation, without parentheses. */
function* bareValues({ tree }: Algorithm): Generator<readonly [Place, Expression]> {
  const singles = (tree.procs ?? []).filter(({ isEq }) => isEq).flatMap(({ decls }) => decls);
  for (const each of singles) yield [each, each.val];
  const hasProcesses = tree.procs !== undefined;
  const locals = hasProcesses ? singles : tree.prcds.flatMap(variablesOf);
  const declarations = [...tree.decls, ...locals];
  for (const node of nodesIn([declarations, tree.prcds, tree.procs, tree.body])) {
    for (const value of assignedValues(node)) if (!value.isEnclosed) yield [node as Place, value];
  }

  /** The other variables are functions of the process, and are assigned within an EXCEPT. */
  function assignedValues(node: AlgorithmNode): readonly Expression[] {
    if ('val' in node) return declarations.includes(node) ? [node.val] : [];
    if ('args' in node) return hasProcesses ? [] : node.args;
    if (node.kind !== 'SingleAssign' || node.lhs.sub.lines.length > 0) return [];
    return declarations.some((each) => each.var === node.lhs.var) ? [node.rhs] : [];
  }
}

/** The need for parentheses is judged by the first line, and for a single process's variables not at all. */
const missingParentheses: Rule = function* (algorithm) {
  for (const [place, value] of bareValues(algorithm)) {
    const operator = splittingOperator(value);
    if (operator === undefined) continue;
    const effect = `assign only what precedes the ${operator} of this expression`;
    yield { place, effect, wayAround: 'Put the whole expression in parentheses.' };
  }
};

/** Those of fairness are last, so that they hide no other. */
const rules: readonly Rule[] = [
  capturedNames,
  lostParameters,
  lostTermination,
  ambiguousLocals,
  renamedLabels,
  sharedChoices,
  missingParentheses,
  lostFairness,
  ignoredExclusion,
];

export const findTranslatorFault = (algorithm: TranslatedAlgorithm): TranslatorFault | undefined =>
  rules.flatMap((rule) => [...rule(algorithm)])[0];
