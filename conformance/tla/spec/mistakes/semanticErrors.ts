/** Explains SANY's errors about names, numbers of arguments and levels (primes and time). */
import type { Advice } from '../../modules/moduleDiagnostic.ts';
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { findDeclaration } from '../../modules/algorithmVariables.ts';
import { isInAlgorithm } from '../../modules/origin.ts';
import { isUntranslated } from '../../modules/pluscal.ts';
import { missingModuleHint } from '../../tlc/missingModule.ts';
import { closestName } from '../../../base/text/closestName.ts';
import { between, declarationKeywords, keywords, type Token } from './moduleText.ts';
import { explainForeignForm, isField } from './foreignForms.ts';
import {
  explainForeignComment,
  explainForeignToken,
  explainSquareBrackets,
  type ErrorSite,
} from './syntaxErrors.ts';
import { commonDefinitions, standardModuleOf, standardNames } from '../../modules/vocabulary.ts';

export function explainSemanticError(site: ErrorSite): Diagnostic | undefined {
  const { module, token, message } = site;
  const unknown = /^(?:Unknown operator: `|Could not find .* of symbol ')(.+?)'\./.exec(message);
  if (unknown) return explainUnknownName(site, unknown[1]!);
  const arity = /^The operator (\S+) requires (\d+) arguments/.exec(message);
  if (arity) return explainArity(site, arity[1]!, Number(arity[2]));
  const duplicate = /^Operator (\S+) already defined|^Multiply-defined symbol '(.+?)'/.exec(
    message,
  );
  if (duplicate) return explainDuplicate(site, duplicate[1] ?? duplicate[2]!);
  if (message.startsWith('Unsupported expression type `['))
    return token.text === '[' ? explainSquareBrackets(module, token) : undefined;
  const repeated = /^Multiple declarations or definitions for symbol (\w+)/.exec(message)?.[1];
  if (repeated !== undefined) return explainDuplicate(site, repeated);
  if (message.startsWith('@ used where')) {
    const fix = 'Write the name of the variable instead.';
    return module.error(token, '@ means the old value only inside an EXCEPT', fix);
  }
  return explainLevel(site);
}

function explainUnknownName(site: ErrorSite, name: string): Diagnostic {
  const { module, token, message, declared, defined } = site;
  const shown = name === '-.' ? 'the minus sign of a negative number' : name;
  const undefinedError = (fix: Advice): Diagnostic =>
    module.error(token, `${shown} is not defined`, fix);
  // Some foreign text parses, as `# comment` does after an expression.
  const line = module.tokens.filter((each) => each.line === token.line);
  const misplaced =
    (line[0]!.column === 1 ? explainForeignComment(module, [line[0]!], () => false) : undefined) ??
    explainForeignForm(
      module,
      line.filter(({ text }) => /^(,|\/\\|->)$/.test(text)),
      token,
    ) ??
    explainMisplacedDefinition(site, name);
  if (misplaced !== undefined) return misplaced;
  const standardModule = standardModuleOf(name);
  if (standardModule !== undefined) {
    const last = module.listed('EXTENDS').at(-1);
    const fix = last
      ? `Write in line ${module.writtenLine(last.line)}: ${module.rewrite(last, `${last.text}, ${standardModule}`)}`
      : `Add this line directly below the module's first line: EXTENDS ${standardModule}`;
    const problem = `${shown} is defined in ${standardModule}, which this module does not extend`;
    return module.error(token, problem, fix);
  }
  if (name === '//' || name === '--')
    return module.replace(token, `${name} does not start a comment in TLA+`, '\\*');
  if (/^[WS]F$/.test(name))
    return module.replace(token, `${name} needs a subscript: the variables`, `${name}_vars`);
  const foreign = explainForeignToken(module, token);
  if (foreign !== undefined) return foreign;
  const names = [...module.localNames(token), ...declared, ...defined, ...standardNames];
  const arrow = module.after(token);
  if (arrow?.text === '->' && module.after(token, -1)?.text === '[' && /^[a-z]/.test(name))
    return module.replace(arrow, 'the fields of a record take |->, not ->', '|->');
  const bar = module.unitAt(token).find((each) => each.text === '|' && each.line === token.line);
  const comprehension = bar && explainForeignToken(module, bar);
  if (comprehension !== undefined) return comprehension;
  if (name === '**')
    return module.replace(between(token, module.after(token)!), 'a power is written with ^', '^');
  if (!/^\w/.test(name)) return module.error(token, `the operator ${name} is not defined`);
  const [open, callee] = [module.after(token, -1), module.after(token, -2)];
  if (arrow?.text === '\\in' && open?.text === '(' && defined.has(callee!.text))
    return undefinedError(
      `An argument does not bind a name. Write \\E ${name} \\in … : ${callee!.text}(${name}).`,
    );
  if (
    open?.text === '[' &&
    arrow?.text === ']' &&
    isField(module, name) &&
    !module.localNames(token).includes(name)
  )
    return module.replace(
      between(open, arrow),
      `${name} is a field, which is selected with a dot`,
      `.${name}`,
    );
  if (module.localNames(token).includes(name)) {
    const fix = `A bound name is visible only in the body of its quantifier, which ends at the next bullet in the same column or further left. Indent this line under the quantifier, or bind ${name} here too.`;
    return module.error(token, `${name} is used outside the expression that binds it`, fix);
  }
  const isPrimed = module.tokens.some(
    (each) => each.text === name && module.after(each)?.text === "'",
  );
  const uses = module.tokens.filter(({ text }) => text === name).length;
  const similar = closestName(name, [...names, ...keywords, 'TRUE', 'FALSE', 'BOOLEAN', 'STRING']);
  const variables = isInAlgorithm(module.originOf(token))
    ? "the algorithm's variables"
    : 'VARIABLES';
  const declare = `Declare it: add ${name} to ${variables}.`;
  if (isPrimed && (uses > 2 || similar === undefined))
    return undefinedError(similar ? `${declare} Or did you mean ${similar}?` : declare);
  if (similar !== undefined)
    return undefinedError(`Did you mean ${similar}? Write: ${module.rewrite(token, similar)}`);
  if (module.tokens.some(({ text }) => text === `"${name}"`))
    return undefinedError(`A string needs quotes. Write: ${module.rewrite(token, `"${name}"`)}`);
  return undefinedError(missingModuleHint(message) ?? adviceForNewName(site, name));
}

/** Where a definition must be for an algorithm to use it. */
const beforeStatements = 'above the algorithm or, if it uses variables, in the define block';

function adviceForNewName({ module, token }: ErrorSite, name: string): Advice {
  const isCall = module.after(token)?.text === '(';
  if (isUntranslated(module.text))
    return 'If the PlusCal algorithm declares it, translate that first: add --translate to bisim check, and use the name below the translation.';
  const isPlusCal = isInAlgorithm(module.originOf(token));
  if (isCall && commonDefinitions.has(name))
    return `It is not predefined. Define it ${isPlusCal ? beforeStatements : 'above its first use'}, for example: ${commonDefinitions.get(name)}`;
  if (isCall && /^(size|count|cardinal)$/i.test(name))
    return 'Write Cardinality(S) for the size of a set, or Len(s) for the length of a sequence.';
  if (isCall)
    return `Define ${name} ${isPlusCal ? beforeStatements : 'above this line'}, or extend the module that defines it.`;
  if (name === 'vars' || token.text.endsWith('_vars')) {
    const variables = module.listed('VARIABLE', 'VARIABLES').map(({ text }) => text);
    return `Define it below the variables: ${name} == <<${variables.join(', ')}>>`;
  }
  if (/^(null|nil|none)$/i.test(name))
    return `TLA+ has no null. Declare CONSTANT ${name}, and write ${name} = ${name} in the cfg.`;
  const open = module.opener(token);
  const isArgument = open !== undefined && /^[([]$/.test(open.text);
  return isArgument && name.length < 3
    ? {
        tla: `Bind it (\\E ${name} \\in S : …), or make it a parameter of ${module.unitAt(token)[0]!.text}. If it is a model value of the cfg, declare CONSTANT ${name}, and write ${name} = ${name} there.`,
        pluscal: `Add ${name} to the algorithm's variables, or bind it: with ${name} \\in S.`,
      }
    : {
        tla: `Declare it under CONSTANTS or VARIABLES, define it above this line, or bind it with \\E or as a parameter. If it is a string, write "${name}".`,
        pluscal: `Declare it under CONSTANTS or the algorithm's variables, define it ${beforeStatements}, or bind it in a \`with\` statement. If it is a string, write "${name}".`,
      };
}

/** Explains a name that the module does define, but not where this use can see it. */
function explainMisplacedDefinition(
  { module, token }: ErrorSite,
  name: string,
): Diagnostic | undefined {
  const declaration = module.listed(...declarationKeywords).find(({ text }) => text === name);
  const heads = module.heads.filter((each) => each.name.text === name);
  const head = heads.find((each) => module.unitAt(each.name)[0] === each.name) ?? heads[0];
  const place = declaration ?? head?.name;
  if (place === undefined) return undefined;
  const [user, owner] = [module.unitAt(token)[0]!, module.unitAt(place)[0]!];
  if (head !== undefined && owner === place && user === place) {
    const params = head.params.length > 0 ? `(${head.params.map(() => '_').join(', ')})` : '';
    const fix = `Add this line above line ${module.writtenLine(place.line)}: RECURSIVE ${name}${params}`;
    return module.error(token, `${name} uses itself, but is not declared RECURSIVE`, fix);
  }
  if (declaration === undefined && owner !== place && owner.text !== 'LOCAL') {
    const fix =
      owner === user
        ? `A LET defines a name only after its definition, up to the end of its IN. Indent this use under the IN, move the LET up, or declare RECURSIVE ${name} in the LET if it uses itself.`
        : `Define ${name} at the top level of the module, or repeat the LET here.`;
    return module.error(
      token,
      `${name} is local to the LET in line ${module.writtenLine(place.line)}`,
      fix,
    );
  }
  if (place.index < token.index) return undefined;
  if (isInAlgorithm(module.originOf(token)) && isInAlgorithm(module.originOf(place))) {
    // The translation has the define block before the local variables and its own definitions.
    const line = declaration && findDeclaration(module.text, name)?.line;
    const isGenerated = declaration !== undefined || module.originOf(place)?.kind !== 'expression';
    const what = line
      ? `is a local variable, declared in line ${module.writtenLine(line)}`
      : 'is part of the translation';
    if (isGenerated && module.originOf(user)?.kind === 'expression')
      return module.error(
        token,
        `${name} ${what}, so the define block cannot use it`,
        `Move ${user.text} out of the define block, to below the algorithm and its translation.${line ? ` There, a variable of several processes is a function: ${name}[id].` : ''}`,
      );
  }
  const kind = declaration ? 'declaration' : 'definition';
  const message = `${name} is used before its ${kind} in line ${module.writtenLine(place.line)}`;
  return module.error(token, message, {
    tla: `Move that ${kind} above line ${module.writtenLine(user.line)}.`,
    pluscal: declaration
      ? 'Move a constant above the algorithm, or a variable to its global variables.'
      : `Move that definition ${beforeStatements}.`,
  });
}

function explainArity({ module, token, declared }: ErrorSite, name: string, arity: number) {
  const open = token.text === '(' ? token : module.after(token);
  const start = token.text === '(' ? module.after(token, -1)! : token;
  const close = open && /^[([]$/.test(open.text) ? module.closer(open) : undefined;
  const range = between(start, close ?? token);
  const args = close ? module.quote(between(open!, close)).slice(1, -1) : '';
  const head = module.heads.find((each) => each.name.text === name);
  if (arity === 0) {
    const isFunction = head && /^\[$/.test(module.after(head.sign)?.text ?? '');
    if (declared.has(name) || !head || isFunction || module.after(head.name)?.text === '[') {
      const message = `${name} is not an operator; a function or sequence is applied with square brackets`;
      return module.replace(range, message, `${name}[${args}]`);
    }
    const fix = `Write ${name} alone, or add the parameters to its definition in line ${module.writtenLine(head.name.line)}.`;
    return module.error(range, `${name} takes no arguments`, fix);
  }
  if (open?.text === '[') {
    const message = `${name} is an operator, which is applied with parentheses`;
    return module.replace(range, message, `${name}(${args})`);
  }
  const inside = close ? module.tokens.slice(open!.index, close.index) : [];
  const commas = inside.filter((each) => each.text === ',' && module.opener(each) === open);
  const given = close ? commas.length + 1 : 'none';
  const message = `${name} takes ${arity} argument${arity === 1 ? '' : 's'}, but is given ${given}`;
  const call = head ? `${name}(${head.params.join(', ')})` : signatures.get(name);
  const origin = head ? `, as defined in line ${module.writtenLine(head.name.line)}` : '';
  const quantify =
    head && !close ? ` To choose the value, write \\E ${head.params[0]} \\in S : ${call}.` : '';
  return module.error(range, message, call && `Call it as ${call}${origin}.${quantify}`);
}

const signatures: ReadonlyMap<string, string> = new Map(
  [
    'Append(sequence, element)',
    'SubSeq(sequence, from, to)',
    'SelectSeq(sequence, Test)',
    'Assert(condition, message)',
    'Print(output, value)',
    'Cardinality(set)',
    'Seq(set)',
    ...['Len', 'Head', 'Tail'].map((name) => `${name}(sequence)`),
  ].map((call) => [call.split('(')[0]!, call]),
);

function explainDuplicate({ module, token, message }: ErrorSite, name: string): Diagnostic {
  const isEarlier = (each: Token): boolean => each.text === name && each.index < token.index;
  const declaration = module.listed(...declarationKeywords).find(isEarlier);
  const first = declaration ?? module.heads.map((each) => each.name).find(isEarlier);
  const [, line, owner] = /the one at line (\d+),.* of module (\w+)/.exec(message) ?? [];
  const source = standardModuleOf(name) ?? (module.path.endsWith(`${owner}.tla`) ? '' : owner);
  const firstLine = first?.line ?? (source ? undefined : line);
  const place = firstLine
    ? `in line ${module.writtenLine(Number(firstLine))}`
    : `by ${source || 'an extended module'}`;
  const problem = `${name} is already ${declaration ? 'declared' : 'defined'} ${place}`;
  if (module.after(token, -1)?.text === 'ASSUME' || token.text === 'ASSUME') {
    const sign = module.unitAt(token).find(({ text }) => text === '==');
    if (sign !== undefined) return module.replace(sign, '== defines a name; equality is =', '=');
  }
  if (module.unitAt(token)[0] !== token) {
    const fix = `Rename this ${name} and its uses: TLA+ does not allow a name to shadow another.`;
    const isRedeclared = module.listed(...declarationKeywords).includes(token);
    return module.error(token, problem, isRedeclared ? 'Remove or rename one of them.' : fix);
  }
  const fix = declaration
    ? {
        tla: `Remove this definition or the declaration. A constant gets its value in the cfg, and a variable in Init.`,
        pluscal: 'Remove this definition or the declaration.',
      }
    : 'Remove or rename one of the two definitions.';
  return module.error(token, problem, fix);
}

function explainLevel({ module, token, message }: ErrorSite): Diagnostic | undefined {
  const unit = module.unitAt(token);
  const prime = unit.find(({ text, index }) => text === "'" && index > token.index);
  if (message.includes('both temporal formula and action')) return explainMixedLevels(module, unit);
  if (message.startsWith('[] followed by action')) {
    const action = module.after(token)!;
    const fix = /^\w/.test(action.text)
      ? `Write: ${module.rewrite(between(token, action), `[][${action.text}]_vars`)}`
      : { tla: 'Write [][A]_vars for a rule about steps, or remove the primes.' };
    return module.error(token, '[] applies to an action only in the form [][A]_vars', fix);
  }
  if (/^<> followed by action|^Action used where only temporal/.test(message)) {
    const fix = { tla: 'Remove the primes, or write <<A>>_vars to say that a step A occurs.' };
    return module.error(token, 'a temporal formula cannot contain a bare action', fix);
  }
  if (message.includes('assumptions must be level 0')) {
    const fix = { tla: 'State facts about variables in Init or in an invariant.' };
    return module.error(token, 'an ASSUME may mention constants, but not variables', fix);
  }
  const [, operator] = /^Level error in applying operator (UNCHANGED|'):/.exec(message) ?? [];
  if (operator === undefined) return undefined;
  if (prime === undefined || prime.line !== token.line)
    return module.error(token, `${operator} applies to an expression that has primes already`);
  const problem =
    operator === "'" ? 'an expression can be primed only once' : 'UNCHANGED takes no primes';
  return module.replace(prime, problem, '');
}

/** The usual causes are a prime in Init, and `Init /\ Next` without the box. */
function explainMixedLevels(module: ErrorSite['module'], unit: readonly Token[]): Diagnostic {
  const conjuncts = unit.filter((each) => /^(==|\/\\)$/.test(module.after(each, -1)?.text ?? ''));
  const heads = conjuncts.flatMap(({ text }) => module.heads.filter((h) => h.name.text === text));
  const hasBox = unit.some((each) => each.text === '[]' && module.after(each)?.text === '[');
  for (const { name } of hasBox ? heads : []) {
    const prime = module.unitAt(name).find(({ text }) => text === "'");
    const message = `${name.text} describes the first state, so it cannot have primes`;
    if (prime !== undefined && heads[0]!.name === name) return module.replace(prime, message, '');
  }
  const next = conjuncts.find(({ text }) => text.endsWith('Next'));
  const message = 'an action cannot be combined with a temporal formula directly';
  if (next !== undefined && !hasBox) return module.replace(next, message, `[][${next.text}]_vars`);
  const unboxed = conjuncts.find(({ text }) => text === '[');
  if (unboxed !== undefined && !hasBox) return module.replace(unboxed, message, '[][');
  const fix = {
    tla: 'Write the action as [][A]_vars, or remove the primes or the temporal operator.',
  };
  return module.error(unit[0]!, message, fix);
}
