/**
 * Explains a syntax error. SANY names the token at which it gave up, which is often some way behind
 * the mistake. Each rule here recognizes one kind of mistake near that token, and the first rule
 * that applies wins.
 */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { sectionOf } from '../../tlc/cfgSections.ts';
import { closestName } from '../../../base/text/closestName.ts';
import { explainForeignForm } from './foreignForms.ts';
import {
  between,
  closerOf,
  declarationKeywords,
  endsOperand,
  isCloser,
  isName,
  keywords,
  startsOperand,
  type ModuleText,
  type Token,
} from './moduleText.ts';
import { explainPrecedence } from './precedenceErrors.ts';
import {
  correctedOperator,
  counterparts,
  declarationCounterparts,
  infixCounterparts,
  standardNames,
} from '../../modules/vocabulary.ts';

export interface ErrorSite {
  readonly module: ModuleText;
  /** The token that SANY names, and its message. */
  readonly token: Token;
  readonly message: string;
  /** The variables and constants of the module and its imports. */
  readonly declared: ReadonlySet<string>;
  /** Their definitions, including those of infix operators. */
  readonly defined: ReadonlySet<string>;
}

interface Context extends ErrorSite {
  readonly previous: Token;
  /** The tokens of the lines of `previous` and `token`. */
  readonly nearby: readonly Token[];
  /** The definition that was being read. */
  readonly unit: readonly Token[];
  readonly isKnown: (token: Token) => boolean;
}

type Rule = (context: Context) => Diagnostic | undefined;

export function explainSyntaxError(site: ErrorSite): Diagnostic | undefined {
  const { module, token, declared, defined } = site;
  const previous = module.after(token, -1) ?? token;
  const local = new Set(module.localNames(previous));
  const context: Context = {
    ...site,
    previous,
    nearby: module.tokens.filter(({ line }) => line === previous.line || line === token.line),
    unit: module.unitAt(previous),
    isKnown: ({ text }) => declared.has(text) || defined.has(text) || local.has(text),
  };
  for (const rule of rules) {
    const diagnostic = rule(context);
    if (diagnostic !== undefined) return diagnostic;
  }
  return undefined;
}

const count = (tokens: readonly Token[], text: string | undefined): number =>
  tokens.filter((each) => each.text === text).length;

const foreignComment: Rule = ({ module, nearby, isKnown }) =>
  explainForeignComment(module, nearby, isKnown);

export function explainForeignComment(
  module: ModuleText,
  nearby: readonly Token[],
  isKnown: (token: Token) => boolean,
): Diagnostic | undefined {
  const start = nearby.find((each) => {
    if (isKnown(each)) return false;
    if (/^(\/\/|\/\*|--)$/.test(each.text)) return true;
    if (each.text === '/\\' && module.after(each)?.text === '*') return true;
    const [first, second] = [module.after(each), module.after(each, 2)];
    const isProse = isName(first) && isName(second) && second!.line === each.line;
    return /^[#%]$/.test(each.text) && (isProse || each.column === 1);
  });
  if (start === undefined) return undefined;
  const message = `${start.text} does not start a comment in TLA+`;
  if (/^\/[*\\]$/.test(start.text))
    return module.error(start, message, 'Write (* … *) around a comment, or \\* before it.');
  return module.replace(start, message, '\\*');
}

const singleQuotes: Rule = ({ module, nearby }) => {
  const open = nearby.find((each) => each.text === "'" && !endsOperand(module.after(each, -1)));
  const close = open && nearby.find(({ text, index }) => text === "'" && index > open.index);
  if (open === undefined || close?.line !== open.line) return undefined;
  const range = between(open, close);
  const message = "strings take double quotes; ' means a variable's next value";
  const line = module
    .rewrite(range, `"${module.quote(range).slice(1, -1)}"`)
    .replace(/(?<![\w)\]}>'])'([\w -]*)'/g, '"$1"');
  return module.error(range, message, `Write: ${line}`);
};

const definitionHead: Rule = ({ module, token, previous, declared, isKnown }) => {
  if (previous.text === '(' && token.text === ')') return emptyArguments(module, previous);
  if (token.text === '(' && module.after(token)?.text === ')') return emptyArguments(module, token);
  const mayStart = previous.text === 'LET' || (module.startsLine(token) && endsOperand(previous));
  const isFirst = /^-{4}/.test(previous.text);
  if (!isName(token) || declared.has(token.text) || !(mayStart || isFirst)) return undefined;
  const sign = module.headAt(token)?.sign;
  if (sign === undefined || (isKnown(token) && token.column > 1) || sign.text === '==')
    return undefined;
  const head = module.quote(between(token, module.after(sign, -1)!));
  if (/^(=|:=|:|===|<-)$/.test(sign.text) && !standardNames.includes(token.text)) {
    const range = module.after(sign)?.text === '=' ? between(sign, module.after(sign)!) : sign;
    return module.replace(range, `a definition needs ==, not ${module.quote(range)}`, '==');
  }
  if (token.column > 1 || !/^(\/\\|\\\/|\\[AE]|LET|IF)$/.test(sign.text)) return undefined;
  return module.error(token, `the definition of ${token.text} lacks ==`, `Write: ${head} == …`);
};

function emptyArguments(module: ModuleText, open: Token): Diagnostic {
  const message = 'an operator without parameters takes no parentheses';
  return module.replace(between(open, module.after(open)!), message, '');
}

const foreignOperator: Rule = ({ module, nearby, isKnown }) => {
  for (const each of nearby) {
    // A division parses, so it is not the cause of a syntax error.
    const isDivision =
      each.text === '/' &&
      /^[\d(]|^\w/.test(module.after(each)?.text ?? '') &&
      module.after(each)!.column > each.column + 1;
    const found =
      isKnown(each) || isDivision ? undefined : explainForeignToken(module, each, isKnown);
    if (found !== undefined) return found;
  }
  return undefined;
};

const tupleSyntax: Rule = ({ module, token, previous, nearby }) => {
  const message = 'a tuple or sequence is written <<a, b>>';
  if (token.text === '<>' && /^(=|#|\/=)$/.test(previous.text))
    return module.replace(token, 'the empty sequence is <<>>', '<<>>');
  const angle = nearby.find((each) => each.text === '<' && !endsOperand(module.after(each, -1)));
  const paren = token.text === ',' ? module.opener(token) : undefined;
  const isGroup = paren?.text === '(' && !isName(module.after(paren, -1));
  const open = isGroup ? paren : angle;
  const close = isGroup ? module.closer(paren) : nearby.findLast(({ text }) => text === '>');
  if (open === undefined || close?.line !== open.line || close.index < open.index) return undefined;
  const range = between(open, close);
  return module.replace(range, message, `<<${module.quote(range).slice(1, -1)}>>`);
};

const temporalSyntax: Rule = ({ module, token, previous }) => {
  const isSubscript =
    isName(token) && token.column === previous.endColumn + 1 && isCloser(previous);
  if (!isSubscript || !module.unitAt(token).some(({ text }) => text === '[]')) return undefined;
  const fix =
    'Write [][Next]_vars: square brackets around the action, an underscore, the variables.';
  return module.error(token, 'this is not the form of a next-state formula', fix);
};

const implicationArrow: Rule = ({ module, token, unit }) => {
  const hasOtherUse =
    module.opener(token)?.text === '[' || unit.some(({ text }) => text === 'CASE');
  if (token.text !== '->' || hasOtherUse) return undefined;
  const [isMember, rest] = [
    module.after(token, -2)?.text === '\\in',
    unit.filter((each) => each.line === token.line && each.index > token.index),
  ];
  if (isMember && !rest.some(({ text }) => /^([=#<>~]|[<>/]=|\\(not)?in)$/.test(text)))
    return module.error(
      token,
      '-> stands only inside square brackets or a CASE',
      'Write [S -> T] for a set of functions, or => for "implies".',
    );
  return module.replace(token, '"implies" is written => in TLA+', '=>');
};

/** Explains a token that is not TLA+ where it stands, if its meaning is evident. */
export function explainForeignToken(
  module: ModuleText,
  token: Token,
  isKnown: (token: Token) => boolean = () => false,
): Diagnostic | undefined {
  const { text } = token;
  const [before, next] = [module.after(token, -1), module.after(token)];
  if (before?.text === '.' || next?.text === '|->') return undefined;
  if (text === '\\not' && next?.text === '\\in')
    return module.replace(between(token, next), 'TLA+ has no operator \\not', '\\notin');
  if (text === 'not' && /^\\?in$/.test(next?.text ?? ''))
    return module.replace(between(token, next!), 'TLA+ has no operator "not in"', '\\notin');
  if (text === '++' && startsOperand(next) && next!.line === token.line)
    return module.replace(token, 'sequences are joined with \\o', '\\o');
  if (/^(:=|[-+*]=|\+\+)$/.test(text)) return explainAssignment(module, token);
  if (text === '===' && module.startsLine(token))
    return module.replace(token, 'a module ends with at least four equals signs', '====');
  const touchesNext = next?.line === token.line && next.column === token.endColumn + 1;
  if (text === '/' && touchesNext && /^(A|E|in|notin|union|subseteq)$/.test(next.text))
    return module.replace(token, `this operator starts with a backslash: \\${next.text}`, '\\');
  if (text === '/' && next?.text === '{')
    return module.replace(token, 'the difference of sets is written with a backslash', '\\');
  if (text === '/' && next?.text === '\\')
    return module.replace(between(token, next), '/\\ is written without a space', '/\\');
  if (text === '!' && before?.text === '=' && before.endColumn + 1 === token.column)
    return module.replace(between(before, token), '"not equal" is # in TLA+', '#');
  if (text === '|' && /^(\\[AE]|CHOOSE)$/.test(module.after(token, -4)?.text ?? ''))
    return module.replace(token, 'a quantifier needs a colon, not |', ':');
  if (/^(await|when)$/.test(text) && startsOperand(next))
    return module.replace(
      token,
      `${text} belongs to PlusCal; in TLA+ a guard is a plain conjunct`,
      '',
    );
  if (text === '|' && module.opener(token)?.text === '{')
    return module.replace(token, 'a set comprehension needs a colon, not |', ':');
  if (text === '|' && module.after(token, 2)?.text === '|') {
    const range = between(token, module.after(token, 2)!);
    return module.replace(range, 'TLA+ has no |S| for a size', `Cardinality(${next!.text})`);
  }
  const isInfix = endsOperand(before) && !module.startsLine(token);
  const infix = isInfix ? infixCounterparts.get(text) : undefined;
  if (infix !== undefined)
    return module.replace(token, `between two sets, TLA+ has ${infix}, not ${text}`, infix);
  if (text === '<>' && isInfix)
    return module.replace(token, '<> means "eventually"; "not equal" is #', '#');
  if (text === '!' && !endsOperand(before) && !/^(EXCEPT|,)$/.test(before?.text ?? ''))
    return module.replace(token, 'negation is ~ in TLA+, not !', '~');
  const isDifference = isKnown({ ...token, text: text.slice(1) });
  const counterpart = /^\\\w/.test(text)
    ? !isDifference && correctedOperator(text)
    : counterparts.get(text);
  if (!counterpart) return undefined;
  return module.replace(token, `${text} is written ${counterpart} in TLA+`, counterpart);
}

function explainAssignment(module: ModuleText, token: Token): Diagnostic {
  const { text } = token;
  const isPrimed = module.after(token, -1)?.text === "'";
  const target = module.after(token, isPrimed ? -2 : -1);
  if (module.unitAt(token).some((each) => each.text === 'EXCEPT') && module.opener(token))
    return module.replace(
      token,
      `EXCEPT takes =, not ${text}`,
      text === ':=' ? '=' : `= @ ${text[0]}${text === '++' ? ' 1' : ''}`,
    );
  const message = `TLA+ has no ${text}: an action states the next value of x as x' = …`;
  if (!isName(target))
    return module.error(token, message, {
      tla: "To change one element, write f' = [f EXCEPT ![key] = …]. To compare, write =.",
      pluscal: 'To change one element, write f[key] := …. To compare, write =.',
    });
  const { text: name } = target!;
  const isInit = module.unitAt(token)[0]!.text.startsWith('Init');
  if (isInit || module.after(target!, -1)?.text === 'LET')
    return module.replace(token, `TLA+ has no ${text}`, isInit ? '=' : '==');
  const update = text === ':=' ? '' : ` ${name} ${text[0]}${text === '++' ? ' 1' : ''}`;
  const fix = module.rewrite(between(target!, token), `${name}' =${update}`);
  const comparison = text === ':=' && !isPrimed ? `; or, to compare, ${name} = …` : '';
  return module.error(token, message, `Write: ${fix}${comparison}`);
}

const wrongKeyword: Rule = ({ module, token, previous, nearby, unit, isKnown }) => {
  if (token.text === 'EXTENDS' && previous.text !== '----' && isName(module.after(token))) {
    const message = 'a module has one EXTENDS, which must directly follow its first line';
    return module.error(token, message, 'Move these modules there, separated by commas.');
  }
  for (const each of nearby) {
    const { text } = each;
    const isField = module.after(each, -1)?.text === '.' || module.after(each)?.text === '|->';
    if (!isName(each) || isKnown(each) || isField || each.index > token.index) continue;
    if (sectionOf(text) && module.startsLine(each))
      return module.error(each, `${text} belongs in the cfg`, 'Move this line to the .cfg file.');
    if (/^(ELS?E?IF|els?e?if)$/.test(text))
      return module.replace(each, `TLA+ has no ${text}`, 'ELSE IF');
    if (/^(END_?IF|END|FI)$/.test(text))
      return module.replace(each, `an IF ends with its ELSE branch, without ${text}`, '');
    if (text === 'in' && (count(unit, 'LET') <= count(unit, 'IN') || isBinder(module, each)))
      return module.replace(each, 'set membership is written \\in', '\\in');
    const upper = text.toUpperCase();
    const declaration = each.column === 1 ? declarationCounterparts.get(upper) : undefined;
    if (declaration !== undefined)
      return module.replace(each, `${text} is written ${declaration} in TLA+`, declaration);
    const mayBeTypo =
      (each === token || each === previous) && (text === upper || each.column === 1);
    const candidates = keywords.filter((word) => word === upper);
    const keyword = candidates[0] ?? (mayBeTypo ? closestName(text, keywords) : undefined);
    if (keyword === undefined) continue;
    const rule = keyword === upper ? ': keywords are in capitals, here and elsewhere' : '';
    const line = module
      .rewrite(each, keyword)
      .replace(/\b(then|else)\b(?!")/g, (word) => word.toUpperCase());
    return module.error(
      each,
      `${text} is not a keyword, but ${keyword} is${rule}`,
      `Write: ${line}`,
    );
  }
  if (token.text === 'IN' && isBinder(module, token))
    return module.replace(token, 'set membership is written \\in; IN belongs to LET', '\\in');
  return undefined;
};

const isBinder = (module: ModuleText, token: Token): boolean =>
  /^(\\[AE]|CHOOSE|\[|\{|\/\\|\\\/)$/.test(module.after(token, -2)?.text ?? '');

const doubleEquals: Rule = ({ module, token, declared }) => {
  const sign = module.tokens.find(
    ({ text, line, index }) => text === '==' && line === token.line && index >= token.index,
  );
  if (sign === undefined) return undefined;
  const line = module.tokens.filter((each) => each.line === sign.line);
  const first = line[0]!;
  const isOwnSign = line.find(({ text }) => text === '==') === sign;
  if (isOwnSign && isName(first) && !declared.has(first.text) && first.column <= module.margin) {
    if (line[1]?.text !== '[') return undefined;
    const fix = `Write ${first.text}(a, b) == … for an operator, or ${first.text}[a \\in S] == … for a function.`;
    return module.error(first, 'the parameters of an operator are in parentheses', fix);
  }
  const head = module.heads.find((each) => each.sign === sign);
  const introducer = head && module.after(head.name, -1);
  if (introducer?.text === 'LET') return undefined;
  if (introducer?.text === ',' && module.opener(introducer) === undefined)
    return module.replace(introducer, 'definitions are not separated by commas', '');
  return module.replace(sign, '== defines a name; equality is =', '=');
};

const unbalancedBrackets: Rule = ({ module, unit }) => {
  const open: Token[] = [];
  for (const each of unit) {
    if (closerOf.has(each.text)) open.push(each);
    if (!isCloser(each)) continue;
    const innermost = open.at(-1);
    const expected = closerOf.get(innermost?.text ?? '');
    if (expected === each.text) {
      open.pop();
      continue;
    }
    const [ownOpener] = [...closerOf].find(([, closer]) => closer === each.text)!;
    const isSurplus = count(unit, each.text) > count(unit, ownOpener);
    if (innermost !== undefined && !isSurplus) break;
    if (innermost !== undefined && count(unit, innermost.text) > count(unit, expected))
      return module.replace(each, `${innermost.text} is closed by ${each.text}`, expected!);
    const isComment = each.text === ')' && module.after(each, -1)?.text === '*';
    const fix = isComment
      ? 'Start the comment with (*, and end it only once.'
      : `Remove it, or add the ${ownOpener} that it should close.`;
    return module.error(each, `this ${each.text} closes nothing`, fix);
  }
  const unclosed = open.at(-1);
  if (unclosed === undefined) return undefined;
  const closer = closerOf.get(unclosed.text)!;
  const lastOnLine = unit.findLast(({ line }) => line === unclosed.line)!;
  const message = `this ${unclosed.text} is never closed`;
  if (closer === '>>' && lastOnLine.text === '>') return module.replace(lastOnLine, message, '>>');
  return module.error(unclosed, message, `Add the missing ${closer} where the expression ends.`);
};

const exceptSyntax: Rule = ({ module, token, previous }) => {
  const open = module.opener(token);
  if (token.text === 'EXCEPT' && open?.text !== '[') {
    const fix = `Write [${previous.text} EXCEPT ![key] = value], with the outer brackets.`;
    return module.error(token, 'EXCEPT must be inside square brackets', fix);
  }
  if (open?.text === '[' && module.after(open, 2) === previous && previous.text === '!')
    return module.replace(previous, 'EXCEPT is missing', 'EXCEPT !');
  const inside = open?.text === '[' ? module.tokens.slice(open.index, token.index) : [];
  if (!inside.some((each) => each.text === 'EXCEPT' && module.opener(each) === open))
    return undefined;
  const forms = 'an EXCEPT changes ![key] = value, or !.field = value';
  if (/^(EXCEPT|,)$/.test(previous.text) && /^[[.]$/.test(token.text))
    return module.replace(token, `! is missing: ${forms}`, `!${token.text}`);
  if (/^(EXCEPT|,|!)$/.test(previous.text))
    return module.error(token, forms, 'Use ![key] for a function, and !.field for a record.');
  if (token.text === "'") return module.replace(token, 'the key of an EXCEPT takes no prime', '');
  const change = inside.slice(inside.findLastIndex(({ text }) => text === '!'));
  if (/^(\|->|->|<-|:|==)$/.test(token.text) && !change.some(({ text }) => text === '='))
    return module.replace(token, `EXCEPT takes =, not ${token.text}`, '=');
  return undefined;
};

const bracketContents: Rule = ({ module, token, previous }) => {
  if (previous.text === '[]' && /^(=|#|\/=|\|->)$/.test(module.after(previous, -1)?.text ?? ''))
    return module.replace(previous, '[] means "always"; the empty sequence is <<>>', '<<>>');
  const open = module.opener(token);
  if (open === undefined) return undefined;
  if (token.text === '|->' && open.text !== '[') {
    const fix = `Replace this ${open.text} and its ${closerOf.get(open.text)} by [ and ].`;
    return module.error(open, 'records and functions are written in square brackets', fix);
  }
  if (isCloser(token) && previous.text === ',')
    return module.replace(previous, 'a list must not end with a comma', '');
  if (open.text === '{' && token.text === ':' && isName(previous))
    return module.error(open, 'braces make a set, not a record', 'Write [field |-> value, …].');
  return open.text === '[' ? explainSquareBrackets(module, open, token) : undefined;
};

/** Explains `[ … ]` that is none of the forms of TLA+. `token` is where SANY gave up, if it did. */
export function explainSquareBrackets(
  module: ModuleText,
  open: Token,
  token?: Token,
): Diagnostic | undefined {
  const close = module.closer(open);
  if (close === undefined || endsOperand(module.after(open, -1))) return undefined;
  const range = between(open, close);
  const content = module.quote(range).slice(1, -1);
  const first = module.after(open, 2)!;
  if (module.after(open, -1)?.text === '[]')
    return module.replace(range, '[][A] needs a subscript: the variables', `[${content}]_vars`);
  if (first.text === '\\in') {
    if (token === undefined || !/^(->|:|=>|=)$/.test(token.text)) return undefined;
    return module.replace(token, `a function is [x \\in S |-> value], with |->`, '|->');
  }
  const isField = (each: Token): boolean => /^[[,]$/.test(module.after(each, -2)?.text ?? '');
  const wrong = [first, token].find((each) => each && /^(->|=|=>)$/.test(each.text));
  const mixed = token && /^(:|\|->)$/.test(token.text) && isField(token) ? token : undefined;
  if (wrong !== undefined && isField(wrong)) {
    const sign = first.text === ':' ? ':' : '|->';
    const corrected = content.replace(/((?:^|,)\s*\w+\s*)(?:->|=>|=)/g, `$1${sign}`);
    const message = `the fields of a record take ${sign}, not ${wrong.text}`;
    if (close.line > open.line) return module.replace(wrong, message, sign);
    return module.error(wrong, message, `Write: ${module.rewrite(range, `[${corrected}]`)}`);
  }
  if (mixed !== undefined && mixed !== first && /^(:|\|->)$/.test(first.text))
    return module.replace(mixed, 'a record has |-> in every field, a set of records :', first.text);
  if (first.text.startsWith('|->') && module.after(open)!.text.startsWith('"')) {
    const name = module.after(open)!;
    return module.replace(name, 'field names take no quotes', name.text.slice(1, -1));
  }
  if (token !== undefined && token !== close) return undefined;
  if (/^[^,]+\.\.[^,]+$/.test(content))
    return module.replace(range, 'a range takes no brackets', content);
  const fix = `Write <<${content}>> for a sequence, or {${content}} for a set.`;
  return module.error(range, 'square brackets do not make a list in TLA+', fix);
}

const precedenceConflict: Rule = ({ module, token, message }) =>
  explainPrecedence(module, token, message);

const missingKeyword: Rule = ({ module, token, previous, unit }) => {
  if (token.text === 'ELSE' && previous.text === '[]')
    return module.replace(token, 'the last arm of a CASE is OTHER', 'OTHER');
  const unmatched = (opening: string, closing: string, tokens = unit): Token | undefined => {
    const open: Token[] = [];
    for (const each of tokens) {
      if (each.text === opening) open.push(each);
      else if (each.text === closing) open.pop();
    }
    return open.findLast(({ index }) => index < token.index);
  };
  const withoutThen = unmatched('IF', 'THEN');
  if (withoutThen !== undefined)
    return module.error(withoutThen, 'this IF has no THEN', 'Write IF condition THEN a ELSE b.');
  const withoutElse = unmatched('IF', 'ELSE');
  if (withoutElse !== undefined) {
    const fix = {
      tla: 'Add ELSE and the value for the other case. If the THEN branch changes variables, add ELSE UNCHANGED <<those variables>>.',
      pluscal: 'Add ELSE and the value for the other case.',
    };
    return module.error(withoutElse, 'this IF has no ELSE, which TLA+ requires', fix);
  }
  // An unfinished LET takes the definitions that follow it for its own.
  const withoutIn = unmatched('LET', 'IN', module.tokens);
  if (withoutIn === undefined) return undefined;
  const fix = 'Add IN after the last definition, before the expression that uses it.';
  return module.error(withoutIn, 'this LET has no IN', fix);
};

const missingColon: Rule = ({ module, token, unit }) => {
  const before = unit.filter(({ index }) => index < token.index);
  const quantifier = before.findLast(({ text }) =>
    /^(\\[AE]|\\forall|\\exists|CHOOSE|LAMBDA)$/.test(text),
  );
  if (quantifier === undefined) return undefined;
  const rest = unit.slice(unit.indexOf(quantifier) + 1);
  const end = rest.find(({ text }) => /^(:|\\[AE]|CHOOSE)$/.test(text));
  if (end?.text === ':' && end.line <= token.line) return undefined;
  const { text } = quantifier;
  const fix = `Write ${text} ${text === 'LAMBDA' ? 'x' : 'x \\in S'} : formula, with the colon.`;
  return module.error(quantifier, `this ${text} has no colon before its formula`, fix);
};

const declarationList: Rule = ({ module, token, previous, unit }) => {
  const keyword = unit[0]!.text;
  if (!declarationKeywords.includes(keyword) && keyword !== 'EXTENDS') return undefined;
  if (previous.text === ',') {
    const isReserved = keywords.includes(token.text) && !module.startsLine(token);
    if (isReserved) return module.error(token, `${token.text} is a keyword`, 'Use another name.');
    return module.replace(previous, `the list of ${keyword} ends with a comma`, '');
  }
  if (isName(token) && isName(previous) && (!module.startsLine(token) || token.column > 1)) {
    const message = `a comma is missing between ${previous.text} and ${token.text}`;
    return module.replace(previous, message, `${previous.text},`);
  }
  if (previous === unit[0] && token.text === ':')
    return module.replace(token, `${keyword} takes no colon`, '');
  if (token.text === '-')
    return module.replace(token, 'a name has only letters, digits and _', '_');
  if (!/^(=|==|:|\\in)$/.test(token.text)) return undefined;
  const fix = keyword.startsWith('CONSTANT')
    ? `Declare only the name here, and give the value in the cfg: CONSTANT ${previous.text} = …`
    : { tla: `Declare only the name here, and give the value in Init: ${previous.text} = …` };
  return module.error(token, `${keyword} declares names, without values or types`, fix);
};

const missingOperand: Rule = ({ module, token, previous, unit }) => {
  if (endsOperand(previous)) return undefined;
  if (!unit.includes(token) || (module.startsLine(token) && /^(\/\\|\\\/)$/.test(token.text))) {
    const fix = `Remove the ${previous.text}, or complete the expression.`;
    return module.error(previous, `nothing follows this ${previous.text}`, fix);
  }
  if (module.startsLine(token)) return undefined;
  // SANY may read an infix operator as the name of one, and so give up a token later.
  const [left, right] = startsOperand(token)
    ? [module.after(previous, -1), previous]
    : [previous, token];
  if (left === undefined || endsOperand(left)) return undefined;
  const message = `an expression is missing between ${left.text} and ${right.text}`;
  return module.error(between(left, right), message, 'Remove one of them, or add the operand.');
};

const leftOfBullet: Rule = ({ module, token, unit }) => {
  if (!module.startsLine(token) || !unit.includes(token)) return undefined;
  const isBullet = (each: Token): boolean =>
    /^(\/\\|\\\/)$/.test(each.text) &&
    (module.startsLine(each) || !endsOperand(module.after(each, -1)));
  const bullet = unit.findLast((each) => each.index < token.index && isBullet(each));
  if (bullet === undefined || token.column > bullet.column) return undefined;
  if (endsOperand(module.after(token, -1)) && startsOperand(token)) return undefined;
  const message = `this line ends the ${bullet.text} of line ${module.writtenLine(bullet.line)} too early, because it does not start to the right of it`;
  return module.error(token, message, `Indent it beyond column ${module.writtenColumn(bullet)}.`);
};

const missingSeparator: Rule = ({ module, token, previous, unit, isKnown }) => {
  const before = unit.filter(({ index }) => index < token.index);
  if (token.text === ',' && module.opener(token) === undefined) {
    if (module.after(previous, -1)?.text === 'UNCHANGED') {
      const list = between(
        previous,
        unit.findLast(({ line }) => line === token.line)!,
      );
      const message = 'UNCHANGED takes one variable or a tuple';
      return module.replace(list, message, `<<${module.quote(list)}>>`);
    }
    const fix = 'Join formulas with /\\ ("and") or \\/ ("or"); write <<a, b>> for a tuple.';
    return module.error(token, 'a comma cannot separate formulas', fix);
  }
  if (/^(\[\]|<>)$/.test(token.text) && endsOperand(previous) && count(unit, 'CASE') === 0)
    return module.replace(token, `/\\ is missing before ${token.text}`, `/\\ ${token.text}`);
  if (!endsOperand(previous) || !startsOperand(token)) return undefined;
  const gap = `between ${previous.text} and ${token.text}`;
  const open = module.opener(token);
  const lastWord = before.findLast(({ text }) => /^(CASE|->|\[\]|\/\\|\\\/|==)$/.test(text));
  if (lastWord?.text === '->' && before.some(({ text }) => text === 'CASE'))
    return module.replace(token, 'the arms of a CASE are separated by []', `[] ${token.text}`);
  const inside = open
    ? unit.slice(unit.indexOf(open), unit.indexOf(module.closer(open) ?? token))
    : [];
  if (open?.text === '{' && count(inside, '\\in') > 0 && count(inside, ':') === 0)
    return module.replace(token, `a colon is missing ${gap}`, `: ${token.text}`);
  const following = module.after(token);
  if (
    isName(token) &&
    !isKnown(token) &&
    startsOperand(following) &&
    following!.line === previous.line
  )
    return module.error(token, `${token.text} is not an operator of TLA+`);
  const isBound =
    module.after(token)?.text === '\\in' &&
    module.after(previous, -1)?.text === '\\in' &&
    !module.startsLine(token);
  if (isBound || (open && (open.text !== '(' || isName(module.after(open, -1)))))
    return module.replace(
      previous,
      `a comma or an operator is missing ${gap}`,
      `${previous.text},`,
    );
  if (!module.startsLine(token))
    return module.error(token, `an operator is missing ${gap}`, 'Add it, for example /\\ or =.');
  if (token.column === 1 && unit[0]!.column === 1) {
    const fix = {
      tla: 'Start a definition with Name ==, a conjunct with /\\, or a comment with \\*.',
    };
    return module.error(token, 'this line is neither a definition nor part of one', fix);
  }
  const bullet = lastWord?.text === '\\/' ? '\\/' : '/\\';
  const fix = `Start the line with ${bullet}, in the column of the bullets above it, if there are any.`;
  return module.error(token, 'no operator joins this line to the one before', fix);
};

const rules: readonly Rule[] = [
  foreignComment,
  ({ module, nearby, token }) => explainForeignForm(module, nearby, token),
  singleQuotes,
  tupleSyntax,
  definitionHead,
  foreignOperator,
  wrongKeyword,
  declarationList,
  doubleEquals,
  precedenceConflict,
  unbalancedBrackets,
  exceptSyntax,
  bracketContents,
  temporalSyntax,
  implicationArrow,
  missingKeyword,
  missingColon,
  missingOperand,
  leftOfBullet,
  missingSeparator,
];
