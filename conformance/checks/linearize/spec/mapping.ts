/**
 * Maps every operation of a history to the rules that translate it into spec actions. A rule, such
 * as `get=Read(key, result)`, is either given explicitly with `--action` or inferred from names and
 * values. An inferred rule must use all recorded fields, since dropping one could hide a violation;
 * only an explicit rule may ignore a field.
 */
import { readOperations } from '../evidence.ts';
import { plainWrites } from '../models/refusals.ts';
import { isAcknowledgement } from '../models/resultUse.ts';
import { formatDisjunctCall } from '../../../tla/spec/actions.ts';
import { canonicalOperation } from '../file/foreign/fieldNames.ts';
import { valueReturningOps } from '../file/lineReader.ts';
import { sameValue } from '../interner.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { printable } from '../../../base/text/printable.ts';
import { chooseRule, type Candidates, type RuleChoice, type SpecProbe } from './chooseRule.ts';
import { actionFlags, fieldArgument, isField, ruleExample, ruleText, usesField } from './rules.ts';
import type { Field, FieldArgument, Rule } from './rules.ts';

/** The parts of a spec that rules may refer to. */
export interface Signature {
  /** The parameter names of each action of Next. */
  readonly actions: ReadonlyMap<string, readonly string[]>;
  readonly variables: readonly string[];
}

export interface Mapping {
  /** The rules for each operation name. An operation may follow any one of its rules. */
  readonly rules: ReadonlyMap<string, readonly Rule[]>;
  /** True if no action takes the key, so that each key has its own instance of the spec. */
  readonly isPerKey: boolean;
  readonly notes: readonly string[];
  readonly gaps: readonly Gap[];
}

const processParameter = /^(?:process|proc|self|client|thread)$/i;
const resultName = /^(?:result|res|ret|retval|response|reply|output)$/i;
const resultlessOperation =
  /^(?:put|append|delete|enqueue|push|add|increment|decrement|release|unlock)$/;
const synonyms: ReadonlyMap<string, string> = new Map([
  ['read', 'get'],
  ['write', 'put'],
]);

const isResultParameter = (name: string): boolean => /^r$/i.test(name) || resultName.test(name);

const normalizeName = (name: string): string => name.toLowerCase().replace(/[-_]/g, '');

function canonicalName(name: string): string {
  const word = /^[a-z]+$/.test(normalizeName(name))
    ? canonicalOperation(normalizeName(name))
    : normalizeName(name);
  return synonyms.get(word) ?? word;
}

/**
 * Returns the names that match an operation best: exactly, or else regardless of case, or else as a
 * synonym.
 */
export function namesMatching(op: string, names: readonly string[]): readonly string[] {
  const matches = [String, normalizeName, canonicalName].map((normalize) =>
    names.filter((name) => normalize(name) === normalize(op)),
  );
  return matches.find(({ length }) => length > 0) ?? [];
}

/**
 * Finds the rules for all operations. `history` must hold only operations that may have taken
 * effect.
 */
export function mapOperations(
  history: readonly Operation[],
  userRules: readonly Rule[],
  signature: Signature,
  probe: SpecProbe,
): Mapping {
  for (const rule of userRules) checkRule(rule, signature);
  const byName = new Map<string, Operation[]>(history.map(({ op }) => [op, []]));
  for (const operation of history) byName.get(operation.op)!.push(operation);
  const choose = (takesKey: boolean): OperationRules[] =>
    [...byName.values()].map((operations) =>
      rulesFor(operations, userRules, { signature, probe, takesKey }),
    );
  const unmapped = (all: readonly OperationRules[]): OperationRules[] =>
    all.filter((each) => each.rules.length === 0);
  const takesKey = (all: readonly OperationRules[]): boolean =>
    all.some((each) => each.rules.some((rule) => usesField(rule, 'key')));
  const withKey = choose(true);
  const withoutKey = unmapped(withKey).length > 0 ? choose(false) : withKey;
  const chosen =
    unmapped(withoutKey).length < unmapped(withKey).length && !takesKey(withoutKey)
      ? withoutKey
      : withKey;
  const [firstUnmapped] = unmapped(chosen);
  if (firstUnmapped !== undefined)
    throw noRuleError(byName.get(firstUnmapped.op)!, firstUnmapped.alternatives, signature);
  const doubted = chosen.filter(({ doubt }) => doubt !== undefined);
  if (doubted.length > 0) throw doubtError(doubted, userRules, signature);
  const rules = new Map(chosen.map((each) => [each.op, each.rules]));
  const isPerKey = !takesKey(chosen) && hasField(history, 'key');
  const operationWithoutKey = isPerKey ? history.find(({ key }) => key === null) : undefined;
  if (operationWithoutKey !== undefined) {
    const message = `no action takes the key, so keys are checked separately, but ${showValue(operationWithoutKey.op)} has no key`;
    throw new UsageError(
      'bad-action',
      message,
      `Record a key for every operation, or pass it to the actions: ${ruleExample}.`,
    );
  }
  const gaps = [...rules].flatMap(([op, opRules]) =>
    recordedFields(byName.get(op)!)
      .filter(
        (field) =>
          !(isPerKey && field === 'key') && opRules.some((rule) => !usesField(rule, field)),
      )
      .map((field) =>
        gap(
          field === 'result' ? resultGapId(op, byName.get(op)!) : 'ignored-field',
          `not checked: the ${field} of ${op}`,
          {
            name: op,
            next: `Pass the ${field} to a parameter of the action, as in --action '${op}=ACTION(${field})'.`,
          },
        ),
      ),
  );
  const notes = [
    `actions${isPerKey ? ', with one instance of the spec per key' : ''}: ${[...rules.values()].flat().map(ruleText).join(', ')}`,
    ...chosen
      .filter((each) => each.alternatives.length > 0 && !userRules.includes(each.rules[0]!))
      .map(
        (each) => `this is a guess; the values also fit ${actionFlags(each.alternatives, ' or ')}`,
      ),
  ];
  const unusedRules = userRules.filter((rule) => ![...rules.values()].flat().includes(rule));
  for (const { op } of unusedRules) {
    const text = `--action maps ${op}, but no such operation took effect`;
    gaps.push(gap('unchecked-operation', text, { name: op }));
  }
  return { rules, isPerKey, notes, gaps };
}

function hasField(operations: readonly Operation[], field: Field): boolean {
  if (field === 'key') return operations.some(({ key }) => key !== null);
  const isQuery = valueReturningOps.includes(canonicalName(operations[0]!.op));
  if (field === 'result')
    return isQuery || operations.some(({ status, result }) => status === 'ok' && result !== null);
  // The checker Knossos copies the result of a read into the value of its invocation, so such a
  // value does not count.
  return operations.some(
    ({ value, result }) => value !== null && !(isQuery && sameValue(value, result)),
  );
}

/** The reply of a write is usually a receipt, which no spec describes. */
function resultGapId(op: string, operations: readonly Operation[]): Gap['id'] {
  const areAcknowledged =
    !readOperations.has(op) && operations.every((each) => isAcknowledgement(each));
  return plainWrites.has(op) || areAcknowledged ? 'unread-reply' : 'ignored-result';
}

const recordedFields = (operations: readonly Operation[]): Field[] =>
  (['key', 'value', 'result'] as const).filter((field) => hasField(operations, field));

/** The rules for the operations with one name. There are none if no rule could be inferred. */
interface OperationRules extends Omit<RuleChoice, 'rule'> {
  readonly op: string;
  readonly rules: readonly Rule[];
}

interface Inference {
  readonly signature: Signature;
  readonly probe: SpecProbe;
  /** Whether an inferred rule passes the history's key to the action. */
  readonly takesKey: boolean;
}

function rulesFor(
  operations: readonly Operation[],
  userRules: readonly Rule[],
  inference: Inference,
): OperationRules {
  const { op } = operations[0]!;
  const { actions } = inference.signature;
  const names = namesMatching(
    op,
    userRules.map((rule) => rule.op),
  );
  const explicit = userRules.filter((rule) => names.includes(rule.op));
  const isExplicit = explicit.length > 0;
  const [action, ...others] = isExplicit
    ? explicit.flatMap(({ calls }) => calls.map((call) => call.action))
    : namesMatching(op, [...actions.keys()]);
  if (action === undefined || others.length > 0) return { op, rules: explicit, alternatives: [] };
  const params = actions.get(action)!;
  const mayBeProcess = (param: string): boolean =>
    !isResultParameter(param) &&
    !/^(?:key|value)$/i.test(param) &&
    !params.some((each) => processParameter.test(each));
  const candidates: Candidates = {
    preferred: explicit[0] ?? inferRule(operations, action, inference)[0],
    isExplicit,
    withProcess: params.flatMap((param, index) =>
      mayBeProcess(param) ? inferRule(operations, action, inference, index) : [],
    ),
    passesResultByPosition: ({ calls }) =>
      calls[0]!.args.some((each, i) => isField(each, 'result') && !isResultParameter(params[i]!)),
  };
  const { rule, ...choice } = chooseRule(operations, candidates, inference.probe);
  return { op, rules: rule === undefined ? [] : [rule], ...choice };
}

/**
 * Returns one rule for operations of the same name, or none if their fields do not fit the action.
 * The parameter at `processIndex` takes the process, whatever its name.
 */
function inferRule(
  operations: readonly Operation[],
  action: string,
  { signature, takesKey }: Inference,
  processIndex = -1,
): Rule[] {
  const { op } = operations[0]!;
  const params = signature.actions
    .get(action)!
    .map((name, index) => (index === processIndex ? 'process' : name));
  const key = takesKey && hasField(operations, 'key') ? [fieldArgument('key')] : [];
  const variables = signature.variables.filter((name) => resultName.test(name));
  for (const values of valueLayouts(operations, params)) {
    const argsWithResult = assignArguments(params, [...key, ...values, fieldArgument('result')]);
    const args = assignArguments(params, [...key, ...values]);
    if (args !== undefined && !hasField(operations, 'result')) {
      // If all results are null, they may be unrecorded, or a broken system may have returned null.
      const isAmbiguous = variables.length > 0 && !resultlessOperation.test(canonicalName(op));
      return isAmbiguous ? [] : [{ op, calls: [{ action, args }] }];
    }
    if (args !== undefined && variables.length === 1) {
      return [
        { op, calls: [{ action, args }], returns: { kind: 'variable', name: variables[0]! } },
      ];
    }
    if (argsWithResult !== undefined && hasResultParameter(operations, params))
      return [{ op, calls: [{ action, args: argsWithResult }] }];
  }
  return [];
}

/**
 * Whether an extra parameter of the action should receive the operation's result. If no result was
 * recorded, the parameter is more likely an input that the history lacks.
 */
function hasResultParameter(operations: readonly Operation[], params: readonly string[]): boolean {
  const allOutcomesUnknown = operations.every(({ status }) => status === 'info');
  return allOutcomesUnknown || hasField(operations, 'result') || params.some(isResultParameter);
}

/** The ways to pass `value`: whole, or split into the elements or fields that all values share. */
function valueLayouts(
  operations: readonly Operation[],
  params: readonly string[],
): FieldArgument[][] {
  if (!hasField(operations, 'value')) return [[]];
  const wholeValue = [fieldArgument('value')];
  const fieldNamesOf = ({ value }: Operation): string[] =>
    typeof value === 'object' && value !== null ? Object.keys(value).sort() : [];
  const first = operations[0]!;
  const fieldNames = fieldNamesOf(first);
  if (
    fieldNames.length === 0 ||
    operations.some((each) => fieldNamesOf(each).join() !== fieldNames.join())
  )
    return [wholeValue];
  if (Array.isArray(first.value)) {
    const elements = fieldNames.map((_, index) => fieldArgument('value', index));
    return first.op === 'cas' ? [elements] : [wholeValue, elements];
  }
  const matchesParameterNames = fieldNames.every((fieldName) =>
    params.some((name) => normalizeName(name) === normalizeName(fieldName)),
  );
  return [
    matchesParameterNames
      ? fieldNames.map((fieldName) => fieldArgument('value', fieldName))
      : wholeValue,
  ];
}

/** Matches arguments to parameters by name, and the remaining ones by position. */
function assignArguments(
  params: readonly string[],
  args: readonly FieldArgument[],
): FieldArgument[] | undefined {
  const rest = [...args];
  const argsMatchedByName = params.map((param) => {
    const index = rest.findIndex(({ field, path }) =>
      field === 'result'
        ? resultName.test(param)
        : normalizeName(String(path[0] ?? field)) === normalizeName(param),
    );
    if (index >= 0) return rest.splice(index, 1)[0];
    return processParameter.test(param) ? fieldArgument('process') : undefined;
  });
  if (argsMatchedByName.filter((each) => each === undefined).length !== rest.length)
    return undefined;
  return argsMatchedByName.map((each) => each ?? rest.shift()!);
}

function actionList({ actions }: Signature): string {
  const texts = [...actions].map(([action, params]) => formatDisjunctCall({ action }, params));
  return `The actions of the spec are: ${texts.join(', ') || 'none with a name'}.`;
}

function noRuleError(
  operations: readonly Operation[],
  alternatives: readonly Rule[],
  signature: Signature,
): UsageError {
  const fields = recordedFields(operations).join(', ') || 'no fields';
  const message = `cannot infer the action for the operation ${showValue(operations[0]!.op)} (recorded: ${fields})`;
  const examples = actionFlags(alternatives, ' or ') || `${ruleExample} or 'pop=Pop -> VARIABLE'`;
  return new UsageError(
    'no-action',
    message,
    `Map it, as in ${examples}. ${actionList(signature)}`,
  );
}

function doubtError(
  doubted: readonly OperationRules[],
  userRules: readonly Rule[],
  { variables }: Signature,
): UsageError {
  const { rules, doubt } = doubted[0]!;
  const subject = userRules.includes(rules[0]!) ? 'the mapping' : 'the guessed mapping';
  const alternatives = doubted.flatMap((each) => each.alternatives.slice(0, 1));
  const guesses = doubted.flatMap((each) => each.rules).filter((rule) => !userRules.includes(rule));
  const advice = [
    alternatives.length > 0 &&
      `If the parameter is the process, its set must contain the processes; use ${actionFlags(alternatives)}.`,
    alternatives.some(
      ({ returns }) => returns?.kind === 'variable' && !variables.includes(returns.name),
    ) && `VARIABLE is the one that holds the result, among ${variables.join(', ')}.`,
    guesses.length > 0 &&
      `If the guess is right, enlarge the constants in the cfg, or confirm it with ${actionFlags(guesses)}, which makes such a result a violation.`,
  ];
  return new UsageError(
    'bad-action',
    `${subject} ${printable(ruleText(rules[0]!))} is probably wrong: ${doubt}`,
    advice.filter(Boolean).join(' '),
  );
}

/** Returns the action's parameters, or throws a usage error if the spec has no such action. */
export function requireAction(action: string, signature: Signature): readonly string[] {
  const params = signature.actions.get(action);
  if (params !== undefined) return params;
  throw new UsageError(
    'no-action',
    `${action} is not an action of the next-state relation`,
    actionList(signature),
  );
}

function checkRule(rule: Rule, signature: Signature): void {
  for (const { action, args } of rule.calls) {
    const { length } = requireAction(action, signature);
    if (length === args.length) continue;
    const message = `--action ${ruleText(rule)}: ${action} takes ${length} arguments, not ${args.length}`;
    throw new UsageError(
      'bad-action',
      message,
      `Write _ for an argument that was not recorded. ${actionList(signature)}`,
    );
  }
  const { returns } = rule;
  if (returns?.kind !== 'variable' || signature.variables.includes(returns.name)) return;
  const message = `--action ${ruleText(rule)}: ${returns.name} is not a variable`;
  throw new UsageError(
    'bad-action',
    message,
    `The variables are: ${signature.variables.join(', ')}.`,
  );
}
