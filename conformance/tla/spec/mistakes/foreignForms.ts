/** Explains constructions of several tokens that come from other languages, or from mathematics. */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { between, endsOperand, isName, type ModuleText, type Token } from './moduleText.ts';
import { methodCounterparts } from '../../modules/vocabulary.ts';

type Form = (module: ModuleText, token: Token) => Diagnostic | undefined;

/** Some forms take linear time to recognize, and a line may be very long. */
const distanceMax = 50;

/** Looks for such a construction at each of the tokens that is near the error. */
export function explainForeignForm(
  module: ModuleText,
  tokens: readonly Token[],
  error: Token,
): Diagnostic | undefined {
  for (const token of tokens.filter(({ index }) => Math.abs(index - error.index) <= distanceMax))
    for (const form of forms) {
      const diagnostic = form(module, token);
      if (diagnostic !== undefined) return diagnostic;
    }
  return undefined;
}

const touches = (left: Token | undefined, right: Token | undefined): boolean =>
  left !== undefined && left.line === right?.line && left.endColumn + 1 === right.column;

/** Whether a record or a set of records in the module has this field. */
export const isField = (module: ModuleText, name: string): boolean =>
  module.tokens.some(
    (each) =>
      each.text === name &&
      /^(\|->|:)$/.test(module.after(each)?.text ?? '') &&
      /^[[,]$/.test(module.after(each, -1)?.text ?? ''),
  );

/** `{"a": 1}` and `["a": 1]`. */
const quotedField: Form = (module, token) => {
  const [open, sign] = [module.after(token, -1), module.after(token)];
  const isFirst = /^[[{]$/.test(open?.text ?? '') && !endsOperand(module.after(open!, -1));
  if (!isFirst || !/^"\w+"$/.test(token.text) || sign?.text !== ':') return undefined;
  if (module.after(token, 3)?.text === '\\in') return undefined;
  const fix = `Write [${token.text.slice(1, -1)} |-> value, …], with square brackets and without quotes.`;
  return module.error(between(open!, sign), 'this is not the form of a record', fix);
};

/** `[f(x) for x in S]`. */
const comprehension: Form = (module, token) => {
  if (token.text !== 'for' || !/^\\?in$/.test(module.after(token, 2)?.text ?? '')) return undefined;
  const fix =
    'Write [x \\in S |-> e] for a function, {e : x \\in S} for a set, or \\A x \\in S : P for a condition on all elements.';
  return module.error(token, 'TLA+ has no for', fix);
};

/** `{e : x \in S, P}` and `{e : x \in S /\ P}`. */
const mapWithFilter: Form = (module, token) => {
  const open = /^(,|\/\\)$/.test(token.text) ? module.opener(token) : undefined;
  if (open?.text !== '{' || token.index - open.index > distanceMax) return undefined;
  const own = module.tokens
    .slice(open.index + 1, token.index)
    .filter((each) => module.opener(each) === open);
  const colon = own.find(({ text }) => text === ':');
  if (colon === undefined || module.after(colon, 2)?.text !== '\\in') return undefined;
  if (own.some(({ text, index }) => text === '\\in' && index < colon.index)) return undefined;
  if (own.some(({ text }) => /^(\\[AE]|CHOOSE)$/.test(text))) return undefined;
  if (token.text === ',' && module.after(token)?.text === '<<') return undefined;
  if (token.text === ',' && /^(\\in|,)$/.test(module.after(token, 2)?.text ?? '')) return undefined;
  const fix =
    'Write {x \\in S : condition} to filter, or {e : x \\in {y \\in S : condition}} to do both.';
  return module.error(token, 'a set of the form {e : x \\in S} takes no condition', fix);
};

/** `s.push(x)`. */
const method: Form = (module, token) => {
  const receiver = module.after(token, -2);
  const dot = module.after(token, -1);
  const isCall = dot?.text === '.' && touches(dot, token) && touches(token, module.after(token));
  if (!isCall || !isName(token) || module.after(token)!.text !== '(') return undefined;
  const name = isName(receiver) ? receiver!.text : 's';
  const counterpart = methodCounterparts.get(token.text.toLowerCase())?.replaceAll('$', name);
  return module.error(token, 'TLA+ has no methods', counterpart && `Write ${counterpart}.`);
};

/** `m->field`. */
const arrowField: Form = (module, token) => {
  const next = module.after(token);
  if (token.text !== '->' || !touches(module.after(token, -1), token) || !touches(token, next))
    return undefined;
  return isField(module, next!.text)
    ? module.replace(token, 'a field is selected with a dot', '.')
    : undefined;
};

/** `a !== b`, `a is b` and `a is not b`. */
const equality: Form = (module, token) => {
  const next = module.after(token);
  if (token.text === '!=' && next?.text === '=' && touches(token, next))
    return module.replace(between(token, next), '!== is written # in TLA+', '#');
  if (token.text !== 'is' || !endsOperand(module.after(token, -1)) || module.startsLine(token))
    return undefined;
  if (next?.text === 'not')
    return module.replace(between(token, next), '"is not" is written # in TLA+', '#');
  return module.replace(token, '"is" is written = in TLA+', '=');
};

/** `'x = 1`. */
const leadingPrime: Form = (module, token) => {
  const name = module.after(token);
  if (token.text !== "'" || endsOperand(module.after(token, -1)) || !touches(token, name))
    return undefined;
  if (!isName(name) || module.after(token, 2)?.text !== '=') return undefined;
  return module.replace(between(token, name!), 'a prime follows its variable', `${name!.text}'`);
};

/** `#s`. */
const lengthSign: Form = (module, token) => {
  const name = module.after(token);
  if (token.text !== '#' || endsOperand(module.after(token, -1)) || module.startsLine(token))
    return undefined;
  if (!isName(name) || !touches(token, name)) return undefined;
  const fix = `Write Cardinality(${name!.text}) for the size of a set, or Len(${name!.text}) for the length of a sequence.`;
  return module.error(token, '# means "not equal" in TLA+', fix);
};

/** `def Name ==`. */
const definitionKeyword: Form = (module, token) => {
  const isKeyword = /^(def|define|function|fun|let|action|invariant|operator)$/i.test(token.text);
  const next = module.after(token);
  if (!isKeyword || token.column > 1 || token.text === 'LET' || next?.line !== token.line)
    return undefined;
  if (!module.heads.some(({ name }) => name === next)) return undefined;
  return module.replace(token, 'a definition starts with its name', '');
};

/** `Name(x : S) ==`, and `Name(x \in S)` in a definition or a call. */
const typedParameter: Form = (module, token) => {
  const open = /^(:|\\in)$/.test(token.text) ? module.opener(token) : undefined;
  const name = open?.text === '(' ? module.after(open, -1) : undefined;
  if (!module.heads.some((each) => each.name === name)) return undefined;
  const fix = `Write ${name!.text}(a, b) == …, and choose the values where it is used: \\E a \\in S : ${name!.text}(a, …).`;
  return module.error(token, 'the parameters of an operator are plain names', fix);
};

/** `[f EXCEPT ![a] = 1 /\ ![b] = 2]`. */
const joinedChanges: Form = (module, token) => {
  if (token.text !== '/\\' || module.after(token)?.text !== '!') return undefined;
  if (!/^[[.]$/.test(module.after(token, 2)?.text ?? '')) return undefined;
  return module.replace(token, 'the changes of an EXCEPT are separated by commas', ',');
};

const forms: readonly Form[] = [
  quotedField,
  comprehension,
  mapWithFilter,
  method,
  arrowField,
  equality,
  leadingPrime,
  lengthSign,
  definitionKeyword,
  typedParameter,
  joinedChanges,
];
