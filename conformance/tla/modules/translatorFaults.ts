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
  type Label,
  type Macro,
  type Place,
  type Procedure,
  type Process,
} from './algorithmTree.ts';
import { moduleNames } from './moduleNames.ts';
import { withoutComments } from './specText.ts';

export interface TranslatorFault {
  readonly place: Place;
  /** Continues "the PlusCal translator would". */
  readonly effect: string;
  readonly wayAround: string;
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

function textOf({ line, col, end }: Macro, source: string): string {
  const lines = source
    .split(/\r\n|\r|\n/)
    .slice(line - 1, end.line)
    .map(expandTabs);
  const upToEnd = lines.with(-1, lines.at(-1)!.slice(0, end.col - 1));
  return withoutComments(upToEnd.join('\n').slice(col - 1), ' ');
}

/** #1224: a macro's parameters are substituted as text, also into the macros that it calls. */
const capturedNames: Rule = function* ({ tree, source, translated }) {
  for (const [index, macro] of tree.macros.entries()) {
    const { name, params, body } = macro;
    const wayAround = (parameter: string): string =>
      `Give the parameter ${parameter} of ${name} another name.`;
    for (const node of nodesIn(body)) {
      if (node.kind !== 'With' || !params.includes(node.var)) continue;
      if (!namesUsedIn(node.Do).has(node.var)) continue;
      const effect = `replace the ${node.var} of the with on line ${node.line} by the argument of the macro ${name}`;
      yield { place: macro, effect, wayAround: wayAround(node.var) };
    }
    for (const inner of tree.macros.slice(0, index)) {
      if (!new RegExp(String.raw`\b${inner.name}\s*\(`).test(textOf(macro, source))) continue;
      // A name that nothing declares can only mean the parameter.
      const { defined, declared } = moduleNames(translated);
      const free = namesUsedIn(inner.body).difference(new Set(inner.params));
      for (const each of free.intersection(defined.union(declared))) {
        if (!params.includes(each)) continue;
        const effect = `replace ${each} in the macro ${inner.name} by the argument of the macro ${name}, which calls it`;
        yield { place: macro, effect, wayAround: wayAround(each) };
      }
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
      yield { place: call, effect, wayAround };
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
    yield { place: node, effect, wayAround };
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

/** All but the last of several labels with one name are renamed, but not in the strings that name them. */
const renamedLabels: Rule = function* ({ tree, source }) {
  const written = source.replace(/BEGIN TRANSLATION[^]*END TRANSLATION/, '');
  const code = withoutComments(written.replace(/\(\*[^*]*--(fair\s+)?algorithm/, ''), ' ');
  const labels = nodesIn([tree.prcds, tree.procs]).filter(({ kind }) => kind === 'LabeledStmt');
  for (const [name, [first, second]] of Map.groupBy(labels as Label[], ({ label }) => label)) {
    // A spec that has the new name was written with the renaming in mind.
    if (second === undefined || code.includes(`"${name}_`)) continue;
    const test = new RegExp(
      String.raw`\bpc'?\[[^\]]*\]'?\s*(=|#|/=|\\(not)?in\s*\{[^}]*)\s*"${name}"`,
    );
    if (!test.test(code)) continue;
    const effect = `rename this label, because line ${second.line} has the same, so that the spec's test of pc for "${name}" would miss it`;
    yield { place: first!, effect, wayAround: 'Give each of these labels a name of its own.' };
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
    if (['(', '[', '{', '<<'].includes(token)) depth += 1;
    if ([')', ']', '}', '>>'].includes(token)) depth -= 1;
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

const rules: readonly Rule[] = [
  capturedNames,
  lostFairness,
  ignoredExclusion,
  lostParameters,
  lostTermination,
  ambiguousLocals,
  renamedLabels,
  sharedChoices,
  missingParentheses,
];

export const findTranslatorFault = (algorithm: TranslatedAlgorithm): TranslatorFault | undefined =>
  rules.flatMap((rule) => [...rule(algorithm)])[0];
