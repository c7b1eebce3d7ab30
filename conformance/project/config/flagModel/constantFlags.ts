/**
 * Turns the arguments of `--constant` into entries of a cfg.
 *
 * Invariant: a cfg gets a name of the spec, or text that was parsed as one literal value. Any other
 * expression is evaluated first, so no argument can add a section or a definition.
 */
import { UsageError } from '../../../base/errors/usageError.ts';
import { closestName, nearNames } from '../../../base/text/closestName.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { shorten } from '../../../base/text/shorten.ts';
import { standardNames } from '../../../tla/modules/vocabulary.ts';
import type { Cfg, CfgConstant } from '../../../tla/spec/cfg.ts';
import { collectModelValues } from '../../../tla/spec/instances.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { sectionOf } from '../../../tla/tlc/cfgSections.ts';
import { cfgTokens } from '../../../tla/tlc/cfgTokens.ts';
import { fitsCfg, parseLiteral } from '../../../tla/value/literal.ts';
import { canonicalText } from '../../../tla/value/table.ts';

export interface ConstantFlag {
  readonly name: string;
  readonly expression: string;
  /** Starts a message about the flag. */
  readonly label: string;
  /** Undefined if the expression must be evaluated. */
  readonly entry?: CfgConstant | undefined;
}

const integerMax = 2 ** 31 - 1;

export const flagError = (label: string, problem: string, next: string): UsageError =>
  new UsageError('model-flag', `${label}: ${problem}`, next);

/** `kind` is the plural that describes `names`. */
export function nearNamesAdvice(word: string, names: readonly string[], kind: string): string {
  if (names.length === 0) return `The spec has no ${kind}.`;
  const closest = closestName(word, names);
  const list = `The nearest ${kind}: ${nearNames(word, [...new Set(names)], 5).join(', ')}.`;
  return closest === undefined ? list : `Did you mean ${closest}? ${list}`;
}

/** The form in which tlc/cfgNumbers.ts passes a value on to TLC. */
const inParentheses = (text: string): string => (text.startsWith('(') ? text : `(${text})`);

/** `text` is a literal value. */
export function valueEntry({ name, label }: ConstantFlag, text: string): CfgConstant {
  const value = parseLiteral(text)!;
  // A set keeps the order in which it was written, because that of its model values decides CHOOSE.
  const plain = /\(|\.\./.test(text) ? canonicalText(value) : text;
  const written =
    fitsCfg(value) || typeof value === 'number' ? plain : inParentheses(canonicalText(value));
  const tokens = cfgTokens(written, '--constant').map((token) => token.text);
  const keyword = tokens.find((token) => sectionOf(token) !== undefined);
  if (keyword !== undefined)
    throw flagError(label, `${keyword} is a keyword of a cfg`, 'Use another name, or a string.');
  const large = tokens.find((token) => /^\d+$/.test(token) && Number(token) > integerMax);
  if (large !== undefined)
    throw flagError(
      label,
      `${large} does not fit TLC's integers of 32 bits`,
      'Use a smaller number.',
    );
  return { name, kind: '=', value: written };
}

/** Most values are literals, which need neither SANY nor the engine. */
function isPlainLiteral({ name, expression }: ConstantFlag, syntax: SpecSyntax): boolean {
  const value = parseLiteral(expression);
  if (value === undefined) return false;
  const names = new Set<string>();
  collectModelValues(value, names);
  // A word in capitals may be a keyword of TLA+, and `true` is a mistake.
  const mayMeanMore = (word: string): boolean =>
    syntax.named(word) !== undefined ||
    standardNames.includes(word) ||
    /^([A-Z]{2,}|[tT]rue|[fF]alse)$/.test(word);
  return expression === name || ![...names].some(mayMeanMore);
}

export function readConstantFlag(argument: string, syntax: SpecSyntax): ConstantFlag {
  const label = `--constant ${shellWord(shorten(argument.replaceAll(/\s+/g, ' '), 80))}`;
  const [, name, sign, expression] = /^([\w!]+)\s*(=|<-)\s*([^]+)$/.exec(argument.trim()) ?? [];
  if (name === undefined || expression === undefined)
    throw flagError(
      label,
      'expected NAME=VALUE',
      "Write, for example, --constant N=3 or --constant 'Nodes={a, b}'.",
    );
  const namesOf = (kind: string): string[] =>
    syntax.visible.filter((each) => each.kind === kind).map((each) => each.name);
  const target = syntax.named(name);
  if (target === undefined || target.kind === 'variable') {
    const problem = target
      ? `${name} is a variable`
      : `${syntax.root} has no constant or definition ${name}`;
    const similar = closestName(name, namesOf('operator')) ?? [];
    throw flagError(
      label,
      problem,
      nearNamesAdvice(name, namesOf('constant').concat(similar), 'constants'),
    );
  }
  const flag = { name, expression, label };
  const substitute = expression === name ? undefined : syntax.named(expression);
  const isSubstitute =
    substitute?.kind === 'operator' &&
    substitute.arity === target.arity &&
    substitute.level <= target.level;
  // A substitution would recurse without end, whereas an evaluation reports the cycle.
  const mayBeCircular =
    isSubstitute &&
    target.arity === 0 &&
    target.level === 0 &&
    syntax.usedBy([substitute]).includes(target);
  if (mayBeCircular) return flag;
  // TLC takes no qualified name after `<-`.
  if (isSubstitute && !expression.includes('!'))
    return { ...flag, entry: { name, kind: '<-', value: expression } };
  if (sign === '<-' || target.arity > 0) {
    const fitting = syntax.visible.filter(
      (each) =>
        each.kind === 'operator' &&
        each !== target &&
        each.arity === target.arity &&
        each.level <= target.level,
    );
    const advice = nearNamesAdvice(
      expression,
      fitting.map((each) => each.name),
      'such definitions',
    );
    throw flagError(
      label,
      `expected the name of a definition with the parameters and the level of ${name}`,
      advice,
    );
  }
  return isPlainLiteral(flag, syntax) ? { ...flag, entry: valueEntry(flag, expression) } : flag;
}

/** An entry takes the place of those that it overrides, as if the user had edited the cfg. */
export function withEntries(cfg: Cfg, entries: readonly CfgConstant[]): Cfg {
  const overridden = cfg.constants.map(
    (each) => entries.find(({ name }) => name === each.name && each.module === undefined) ?? each,
  );
  return { ...cfg, constants: [...new Set([...overridden, ...entries])] };
}
