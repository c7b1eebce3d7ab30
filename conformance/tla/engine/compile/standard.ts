// Compiles the operators of TLA+'s standard modules to calls of runtime functions. TLC implements
// these operators in Java, and their TLA+ definitions are placeholders that cannot be evaluated.
// Operators with side effects need a host: an object that gives the spec files, environment
// variables and output.

import { lineText } from '../../modules/origin.ts';
import type { Span } from '../../spec/syntax.ts';
import { replacementPrefix } from '../../tlc/javaDefinitions.ts';
import { placeholderArity } from '../../tlc/placeholders.ts';
import { hostOperators, isVolatileName } from '../host/operators.ts';
import { string } from '../value/value.ts';
import { UnsupportedError } from '../errors.ts';
import type { Operator, Term } from '../term.ts';
import type { Compiler } from './compiler.ts';
import { type Scope, withNames, type ScopeEntry } from './scope.ts';

const arithmetic: Readonly<Record<string, string>> = {
  '+': 'plus',
  '-': 'minus',
  '*': 'times',
  '^': 'power',
  '\\div': 'divided',
  '%': 'remainder',
  '<': 'below',
  '>': 'above',
  '\\leq': 'atMost',
  '\\geq': 'atLeast',
  '..': 'interval',
  '-.': 'negative',
};

/** The runtime function that implements each operator, by module and operator name. */
const functions: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Naturals: arithmetic,
  Integers: arithmetic,
  Sequences: {
    Len: 'length',
    '\\o': 'concat',
    Append: 'append',
    Head: 'head',
    Tail: 'tail',
    SubSeq: 'subSequence',
    SelectSeq: 'selectSequence',
    Seq: 'sequencesOver',
  },
  // The other operators of Bags are compiled from their definitions.
  Bags: {
    IsABag: 'isBag',
    BagIn: 'bagHas',
    CopiesIn: 'copiesIn',
    BagCardinality: 'bagSize',
    '\\oplus': 'bagSum',
    '\\sqsubseteq': 'isSubBag',
  },
  FiniteSets: { Cardinality: 'cardinality', IsFiniteSet: 'isFinite' },
  TLC: {
    ':>': 'singletonFunction',
    '@@': 'mergeFunctions',
    Permutations: 'permutations',
    TLCEval: 'identity',
    ToString: 'toTlaString',
  },
};

/**
 * Runtime functions that replace the recursive TLA+ definitions in
 * conformance/tla/tlc/javaDefinitions.ts with faster loops.
 */
const loopFunctions: Readonly<Record<string, string>> = {
  ApaFoldSeqLeft: 'foldLeft',
  FoldBag: 'foldBag',
  FoldFunction: 'foldFunction',
  FoldFunctionOnSet: 'foldFunctionOnSet',
  FoldLeft: 'foldLeft',
  FoldRight: 'foldRight',
  FoldSet: 'foldSet',
  SelectInSeq: 'firstIndex',
  SelectInSubSeq: 'firstIndexBetween',
  SelectLastInSeq: 'lastIndex',
  SelectLastInSubSeq: 'lastIndexBetween',
  SetToSeq: 'setToSequence',
};

const infiniteSetNames: Readonly<Record<string, string>> = {
  'Naturals.Nat': 'naturals',
  'Integers.Int': 'integers',
};

/** Modules that TLC implements in Java or not at all: no definition in them may be evaluated. */
const placeholderModules = new Set([
  'Naturals',
  'Integers',
  'Reals',
  'FiniteSets',
  'TLC',
  'Randomization',
]);

type OperatorCompiler = (c: Compiler, args: readonly Term[], scope: Scope) => string;

/**
 * Operators of module TLC that are not plain functions of values. Print and PrintT print nothing
 * here: only a host (conformance/tla/engine/host/host.ts) records their output.
 */
const specialOperators: Readonly<Record<string, OperatorCompiler>> = {
  Assert: compileAssert,
  Print: (c, [out, value], scope) => `(${c.value(out!, scope)}, ${c.value(value!, scope)})`,
  PrintT: (c, [out], scope) => `(${c.value(out!, scope)}, true)`,
  SortSeq: compileSortSeq,
};

const unqualifiedName = (name: string): string => name.slice(name.lastIndexOf('!') + 1);

export const isStandard = (name: string, module: string): boolean =>
  `${module}.${unqualifiedName(name)}` in infiniteSetNames ||
  functions[module]?.[unqualifiedName(name)] !== undefined ||
  (module === 'TLC' && unqualifiedName(name) in specialOperators);

/** Returns the name of the runtime function that implements a standard operator, if one does. */
export const runtimeFunctionOf = ({ name, module }: Operator): string | undefined =>
  functions[module]?.[unqualifiedName(name)];

export const isComparison = ({ name }: Operator): boolean =>
  ['<', '>', '\\leq', '\\geq'].includes(unqualifiedName(name));

/**
 * Whether TLC replaces the definition with Java code. The arity is compared too, because a user's
 * own module, such as VectorClocks, may define the same name with other parameters.
 */
function isPlaceholder({ name, module, params }: Operator): boolean {
  const arity = placeholderArity(module, unqualifiedName(name));
  if (arity === undefined) return false;
  // An INSTANCE may add parameters.
  return name === unqualifiedName(name) ? params.length === arity : params.length >= arity;
}

/**
 * Whether the operator's definition is a placeholder, and the engine has no pure function for it.
 */
export const isJavaOnly = (operator: Operator): boolean =>
  (placeholderModules.has(operator.module) || isPlaceholder(operator)) &&
  !isStandard(operator.name, operator.module);

/** Whether the operator has a side effect or reads the search's progress, so it is never cached. */
export const isVolatile = (operator: Operator): boolean =>
  isJavaOnly(operator) && isVolatileName(`${operator.module}.${unqualifiedName(operator.name)}`);

export const isRandomElement = ({ name, module }: Operator): boolean =>
  module === 'TLC' && unqualifiedName(name) === 'RandomElement';

/** Refuses an operator that `isJavaOnly`, at once or when the code runs. */
export function compileRefusal(c: Compiler, { name, module }: Operator, at: Span): string {
  const what = `${unqualifiedName(name)} of module ${module}`;
  if (!c.refusesLate) throw new UnsupportedError(what, at);
  return `throwUnsupported(${c.literal(string(`${what} (${lineText(at)})`))})`;
}

function compileHostCall(
  c: Compiler,
  operator: Operator,
  args: readonly Term[],
  scope: Scope,
): string | undefined {
  const { name, module } = operator;
  if (!placeholderModules.has(module) && !isPlaceholder(operator)) return undefined;
  const qualified = `${module}.${unqualifiedName(name)}`;
  if (qualified in hostOperators && isRandomElement(operator))
    return `host.call('${qualified}', ${c.value(args[0]!, scope)}, seed++)`;
  if (qualified in hostOperators)
    return `host.call('${qualified}', ${[...args.map((each) => c.value(each, scope)), scope.isNext].join(', ')})`;
  if (qualified === 'VectorClocks.CausalOrder')
    return `causalOrder(${compileOperands(c, args, scope)})`;
  // With a host, the engine runs instead of TLC and cannot fall back to it. An unsupported operator
  // therefore fails only if it is evaluated.
  return isJavaOnly(operator)
    ? `throwUnsupported(${c.literal(string(`${unqualifiedName(name)} of module ${module}`))})`
    : undefined;
}

/** Whether the operator is Nat, Int or Seq. */
export const isInfiniteSet = ({ name, module }: Operator): boolean =>
  `${module}.${unqualifiedName(name)}` in infiniteSetNames ||
  (module === 'Sequences' && unqualifiedName(name) === 'Seq');

const loopFunctionOf = ({ name, params }: Operator): string | undefined =>
  params[0]?.name.startsWith(replacementPrefix) ? loopFunctions[unqualifiedName(name)] : undefined;

export const isCompiledFromDefinition = (operator: Operator): boolean =>
  !isStandard(operator.name, operator.module) &&
  !isJavaOnly(operator) &&
  loopFunctionOf(operator) === undefined;

/**
 * Compiles a call of a standard operator. Returns undefined if it must be compiled from its
 * definition.
 */
export function compileStandardOperator(
  c: Compiler,
  operator: Operator,
  args: readonly Term[],
  scope: Scope,
): string | undefined {
  const { name, module, span } = operator;
  const compiledHostCall = c.hasHost ? compileHostCall(c, operator, args, scope) : undefined;
  if (compiledHostCall !== undefined) return compiledHostCall;
  if (isJavaOnly(operator)) return compileRefusal(c, operator, span);
  const unqualified = unqualifiedName(name);
  const value = infiniteSetNames[`${module}.${unqualified}`];
  if (value !== undefined) return value;
  const runtimeFunction = runtimeFunctionOf(operator);
  if (runtimeFunction !== undefined)
    return `${runtimeFunction}(${compileOperands(c, args, scope)})`;
  const loop = loopFunctionOf(operator);
  if (loop !== undefined) return `${loop}(${compileOperands(c, args, scope)}, tlcOrder)`;
  return module === 'TLC' ? specialOperators[unqualified]?.(c, args, scope) : undefined;
}

function compileSortSeq(c: Compiler, [sequence, less]: readonly Term[], scope: Scope): string {
  if (less?.kind !== 'operator')
    throw new UnsupportedError('an argument of SortSeq that is not an operator', less?.span);
  return `insertionSorted(${c.value(sequence!, scope)}, ${compileLambda(c, less.operator, scope, 'truth')})`;
}

const compileOperands = (c: Compiler, args: readonly Term[], scope: Scope): string =>
  args
    .map((each) =>
      each.kind === 'operator'
        ? compileLambda(c, each.operator, scope, 'value')
        : c.value(each, scope),
    )
    .join(', ');

function compileLambda(
  c: Compiler,
  { params, body }: Operator,
  scope: Scope,
  method: 'value' | 'truth',
): string {
  const js = params.map(() => c.code.fresh('x'));
  const names = params.map(({ id }, i): [string, ScopeEntry] => [
    id,
    { kind: 'value', js: js[i]!, isNext: scope.isNext, isRigid: true },
  ]);
  const { lines, result } = c.code.capture(() => c[method](body, withNames(scope, names)));
  return `((${js.join(', ')}) => {\n${lines}\nreturn ${result};\n})`;
}

function compileAssert(c: Compiler, [condition, message]: readonly Term[], scope: Scope): string {
  const messageThunk = c.thunk(() => c.value(message!, scope));
  return `checkAssert(${c.truth(condition!, scope)}, ${messageThunk})`;
}
