/**
 * Recognizes replay failures that are often a mistake in the binding and not in the code, and says
 * how to correct the binding. The advice is part of the failure's text, which every report shows.
 */
import type { VariableDifference } from '../../tla/value/rowDifference.ts';
import type { FailureReport } from './failure.ts';

const setRefines = "set `refines: true` in the binding (or in an adapter's greeting)";
const sqlNumbers = 'SQL drivers return BIGINT, NUMERIC and COUNT(*) as strings';

/** Matches a string, a record field, or another word: a number, a boolean or a model value. */
const atomPattern = /"((?:[^"\\]|\\.)*)"|(\w+) \|->|(-?\w+)/g;

export function adviceFor(failure: FailureReport): string[] {
  // After a refusal, the differences are the changes that the step should have made.
  const isRefusal = failure.kind === 'missing' && failure.after === undefined;
  const [aboutType] = isRefusal
    ? []
    : failure.differences.flatMap((each) => [...collectionAdvice(each), ...typeAdvice(each)]);
  const advice = aboutType ?? mutationAdvice(failure) ?? refinesAdvice(failure);
  return advice === undefined ? [] : [advice];
}

/** Running code, whose failures list refused calls, is `mutated` by an action that refuses. */
const mutationAdvice = ({ kind, error, refused }: FailureReport): string | undefined =>
  kind === 'mutated' && error !== undefined && refused === undefined
    ? 'a pure action returns a changed copy, such as `{ ...state, n: state.n + 1 }`; bind code that changes its state in place with defineRunningBinding'
    : undefined;

function refinesAdvice(failure: FailureReport): string | undefined {
  const { kind, action, after, refused, enabled, overlap } = failure;
  // `refines` excuses neither a race, nor leaving a trace, whose failures list no enabled calls.
  // Pure bindings do not have the setting, and their failures list no refused calls.
  if (overlap !== undefined || enabled === undefined || refused === undefined) return undefined;
  if (kind === 'init')
    return `the code starts in another initial state of the model: if it need not start in all of them, ${setRefines}`;
  if (kind !== 'missing') return undefined;
  if (after !== undefined)
    return `the code's result is another one that the model allows: if it need not produce all of them, ${setRefines}`;
  // A lone refusal is more likely a guard that is too strict.
  const hasAlternative = enabled.some(
    (call) => call.startsWith(`${action}(`) && !refused.includes(call),
  );
  return hasAlternative
    ? `the model also allows ${action} with other arguments: if the code may choose among them, ${setRefines}`
    : undefined;
}

/** The collections of TLA+, by how their text starts, and what represents each in a view. */
const collections = [
  { start: '{', kind: 'a set', form: 'a Set, as in `new Set(items)`' },
  { start: '<<', kind: 'a sequence', form: 'an array, whose element 0 is element 1 of the spec' },
  { start: '[', kind: 'a record or a function over strings', form: 'an object with those keys' },
  { start: '(', kind: 'a function', form: 'a Map with those keys' },
];

function collectionAdvice(difference: VariableDifference): string[] {
  const { variable, parts } = difference;
  return [{ ...difference, at: variable }, ...parts].flatMap(({ at, code, model }) => {
    const [inCode, inModel] = [code, model].map((text) =>
      collections.find(({ start }) => text?.startsWith(start)),
    );
    if (inCode === undefined || inModel === undefined || inCode === inModel) return [];
    const kinds = [inCode.start, inModel.start];
    // All but sets are functions, which may differ only in their keys. An empty one is written <<>>.
    const isAboutKeys = !kinds.includes('<<') || code === '<<>>' || model === '<<>>';
    if (isAboutKeys && !kinds.includes('{')) return [];
    return `in ${at}, the code has ${inCode.kind} where the model has ${inModel.kind}: return ${inModel.form}`;
  });
}

/** Finds values that are spelled alike in code and model, but have different types. */
function typeAdvice({ variable, code, model, parts }: VariableDifference): string[] {
  const [inCode, inModel] = [atomsOf(code), atomsOf(model)];
  const [text] = stringsForWords(inCode, inModel);
  if (text !== undefined) {
    const start = `in ${variable}, the code has the string "${text}" where the model has`;
    if (isInteger(text))
      return [`${start} the number ${text}: convert it with Number() or BigInt() (${sqlNumbers})`];
    if (isBoolean(text)) return [`${start} the boolean ${text}: return true or false`];
    return [
      `${start} the model value ${text}: return modelValue('${text}'), imported from 'bisim', or write "${text}" in the cfg`,
    ];
  }
  const [word] = stringsForWords(inModel, inCode);
  if (word !== undefined) {
    const type = isInteger(word) ? 'number' : isBoolean(word) ? 'boolean' : 'model value';
    const remedy =
      type === 'model value' ? `return '${word}', not modelValue('${word}')` : `return '${word}'`;
    return [
      `in ${variable}, the code has the ${type} ${word} where the model has the string "${word}": ${remedy}`,
    ];
  }
  return parts
    .filter((part) => ['0 FALSE', '1 TRUE'].includes(`${part.code} ${part.model}`))
    .map(
      (part) =>
        `in ${variable}, the code has the number ${part.code} where the model has the boolean ${part.model}: convert it with Boolean() (SQLite and MySQL return booleans as 0 and 1)`,
    );
}

const isInteger = (word: string): boolean => /^-?\d+$/.test(word);
const isBoolean = (word: string): boolean => word === 'TRUE' || word === 'FALSE';

interface Atoms {
  readonly strings: string[];
  readonly words: string[];
}

function atomsOf(text: string): Atoms {
  const atoms: Atoms = { strings: [], words: [] };
  for (const [, string, field, word] of text.matchAll(atomPattern)) {
    if (word === undefined) atoms.strings.push((string ?? field)!);
    else atoms.words.push(word);
  }
  return atoms;
}

/** The strings that only `left` has, and that `right` has without quotes. */
function stringsForWords(left: Atoms, right: Atoms): string[] {
  const [strings, words] = [new Set(right.strings), new Set(right.words)];
  return left.strings.filter((text) => words.has(text) && !strings.has(text));
}
