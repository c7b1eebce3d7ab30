// Parses and formats TLC's configuration files. tlc/cfgSections.ts lists their keywords.
//
// Invariant: formatCfg(parseCfg(text)) means the same to TLC as text.

import { relative } from 'node:path';
import { expandTabs, type Excerpt } from '../../base/errors/diagnostic.ts';
import { sectionList, sectionOf, type CfgField, type cfgSections } from '../tlc/cfgSections.ts';
import { cfgName, cfgTextOf } from '../tlc/cfgText.ts';
import { cfgTokens, type CfgToken } from '../tlc/cfgTokens.ts';
import { findCfgMistake } from './mistakes/cfgSyntaxErrors.ts';
import { intervalSizeMax } from '../value/parser.ts';
import { SpecError } from './specError.ts';

export interface CfgConstant {
  readonly name: string;
  /** For an operator, the arguments that the entry applies to, such as `(0)` in `F(0) = 1`. */
  readonly at?: string;
  /** `=` assigns a value. `<-` substitutes an operator of the spec, possibly in only one module. */
  readonly kind: '=' | '<-';
  /** The value as written, or the operator's name. */
  readonly value: string;
  /** The module in `Name <- [Module] Operator` or `Name = [Module] value`. */
  readonly module?: string;
}

/**
 * Whether the entry has the form `n1 = n1`. The spec need not declare such a name, because TLC
 * reads n1 in a cfg value as a model value anyway.
 */
export const isSelfNamedModelValue = ({ name, kind, value }: CfgConstant): boolean =>
  kind === '=' && name === value;

type FieldsWithValueKind<ValueKind> = {
  [Field in CfgField]: (typeof cfgSections)[Field]['takes'] extends ValueKind ? Field : never;
}[CfgField];

export interface Cfg
  extends
    Readonly<Record<FieldsWithValueKind<'names'>, readonly string[]>>,
    Readonly<Partial<Record<FieldsWithValueKind<'name' | 'words'>, string>>>,
    Readonly<Partial<Record<FieldsWithValueKind<'boolean'>, boolean>>> {
  readonly constants: readonly CfgConstant[];
  /** The location of each token's first occurrence, if the cfg was read from a file. */
  readonly places?: ReadonlyMap<string, Excerpt>;
}

/**
 * Removes the sections that only affect a search: SYMMETRY and VIEW merge its states, and
 * POSTCONDITION is evaluated after it. Computing successors needs none of them.
 */
export function withoutSearchSections(cfg: Cfg): Cfg {
  const { symmetry: _symmetry, view: _view, postcondition: _postcondition, ...rest } = cfg;
  return rest;
}

/**
 * Removes the properties and constraints, which affect model checking but not which steps are
 * possible.
 */
export function withoutChecks(cfg: Cfg): Cfg {
  return { ...cfg, invariants: [], properties: [], constraints: [], actionConstraints: [] };
}

/** TLC predefines these as values, so `Action <- FALSE` means `Action = FALSE`. */
const predefinedValues = new Map([
  ['TRUE', 'TRUE'],
  ['FALSE', 'FALSE'],
  ['BOOLEAN', '{ FALSE , TRUE }'],
]);

const defaultFileName = 'the cfg';

const namePattern = /^\w*[A-Za-z]\w*$/;

class CfgParser {
  readonly #tokens: readonly CfgToken[];
  readonly #file: string;
  readonly #lines: readonly string[];
  #position = 0;
  readonly #fields = new Map<CfgField, string | boolean>();
  readonly #lists = new Map<CfgField, string[]>();
  readonly #constants: CfgConstant[] = [];

  constructor(text: string, file: string) {
    this.#tokens = cfgTokens(text, file);
    this.#file = file;
    this.#lines = text.split(/\r\n|\r|\n/);
  }

  parse(): Cfg {
    while (this.#position < this.#tokens.length) {
      const keyword = this.#take();
      const section = sectionOf(keyword.text);
      if (section === undefined)
        throw this.#syntaxError(`"${keyword.text}" appears where a keyword is expected`, keyword);
      const { field, takes } = section;
      if (takes === 'constants') this.#takeConstants();
      else if (takes === 'names' || takes === 'words') this.#takeList(field);
      else this.#takeSingle(field, takes === 'boolean', keyword);
    }
    return this.#buildCfg();
  }

  #syntaxError(message: string, failed: CfgToken): SpecError {
    const { token, problem = message, fix } = findCfgMistake(this.#tokens, failed);
    return new SpecError('config', problem, fix, this.#placeOf(token));
  }

  #placeOf({ text, line, column }: CfgToken): Excerpt {
    const source = this.#lines[line - 1] ?? '';
    const start = expandTabs(source.slice(0, column - 1)).length + 1;
    const range = { line, column: start, endLine: line, endColumn: start + text.length - 1 };
    return { file: this.#file, ...range, source: expandTabs(source).trimEnd() };
  }

  #take(): CfgToken {
    const token = this.#tokens[this.#position];
    if (!token) {
      throw this.#syntaxError('the file ends too early', this.#tokens.at(-1)!);
    }
    this.#position += 1;
    return token;
  }

  #peek(ahead = 0): string | undefined {
    return this.#tokens[this.#position + ahead]?.text;
  }

  #takeList(section: CfgField): void {
    const list = this.#lists.get(section) ?? [];
    this.#lists.set(section, list);
    for (;;) {
      const next = this.#peek();
      if (next === undefined || sectionOf(next)) return;
      const token = this.#take();
      if (token.text === ',') continue;
      if (!namePattern.test(token.text))
        throw this.#syntaxError(`"${token.text}" is not a valid name`, token);
      list.push(token.text);
    }
  }

  #takeSingle(field: CfgField, isBoolean: boolean, keyword: CfgToken): void {
    const { text } = this.#take();
    if (this.#fields.has(field)) throw this.#syntaxError(`${keyword.text} is given twice`, keyword);
    if (isBoolean && text !== 'TRUE' && text !== 'FALSE')
      throw this.#syntaxError(`${keyword.text} must be TRUE or FALSE, not "${text}"`, keyword);
    this.#fields.set(field, isBoolean ? text === 'TRUE' : text);
  }

  #takeConstants(): void {
    for (;;) {
      const next = this.#peek();
      if (next === undefined || sectionOf(next)) return;
      const first = this.#take();
      if (first.text === ',') continue;
      const name = this.#takeQualifiedName(first.text);
      const argumentText = this.#peek() === '(' ? this.#takeValue() : undefined;
      const { text: kind } = this.#take();
      if (kind !== '=' && kind !== '<-') {
        throw this.#syntaxError(`"${name}" is followed by "${kind}", not by = or <-`, first);
      }
      const module = this.#takeModule();
      const value = kind === '=' ? this.#takeValue() : this.#take().text;
      const predefinedValue = kind === '<-' ? predefinedValues.get(value) : undefined;
      this.#addConstant(first, {
        name,
        kind: predefinedValue === undefined ? kind : '=',
        value: predefinedValue ?? value,
        ...(argumentText === undefined ? {} : { at: argumentText }),
        ...(module === undefined ? {} : { module }),
      });
    }
  }

  /** TLC would silently drop one of two different values. */
  #addConstant(start: CfgToken, entry: CfgConstant): void {
    const earlier = this.#constants.find(
      ({ name, at, module }) => name === entry.name && at === entry.at && module === entry.module,
    );
    if (earlier !== undefined && formatConstant(earlier) !== formatConstant(entry)) {
      const problem = `the cfg gives both ${formatConstant(earlier)} and ${formatConstant(entry)}`;
      const fix = 'Keep one of them. To check both, give each a cfg of its own.';
      throw new SpecError('config', problem, fix, this.#placeOf(start));
    }
    this.#constants.push(entry);
  }

  /** Parses a name that may consist of several tokens, such as `Instance!Name` or `\o`. */
  #takeQualifiedName(first: string): string {
    let name = first === '\\' ? first + this.#take().text : first;
    while (this.#peek() === '!') {
      this.#take();
      name += `!${this.#take().text}`;
    }
    return name;
  }

  /** Parses the optional `[Module]` that restricts an override to one module. */
  #takeModule(): string | undefined {
    if (this.#peek() !== '[' || this.#peek(2) !== ']') return undefined;
    this.#take();
    const { text } = this.#take();
    this.#take();
    return text;
  }

  /** Parses one value: an atom, or everything up to the matching closing bracket. */
  #takeValue(): string {
    const pieces: string[] = [];
    let depth = 0;
    do {
      const { text } = this.#take();
      if (['{', '[', '<<', '('].includes(text)) depth += 1;
      if (['}', ']', '>>', ')'].includes(text)) depth -= 1;
      const piece = this.#withDigits(text);
      pieces.push(this.#peek() === '..' ? this.#takeRange(piece) : piece);
    } while (depth > 0);
    return pieces.join(' ');
  }

  /** Joins a minus sign with the digits that follow it. */
  #withDigits(text: string): string {
    return text === '-' && /^\d+$/.test(this.#peek() ?? '') ? `-${this.#take().text}` : text;
  }

  #takeRange(from: string): string {
    const { line, column } = this.#take();
    const to = this.#withDigits(this.#take().text);
    const range = `${from}..${to}`;
    const isLiteral = /^-?\d+\.\.-?\d+$/.test(range);
    if (isLiteral && Number(to) - Number(from) < intervalSizeMax) return range;
    const problem = isLiteral
      ? `the range ${range} has more than ${intervalSizeMax} elements`
      : `the bounds of the range ${range} are not both numbers`;
    const hint = `Define Values == ${range} in the spec, and write <- Values instead of = ${range}.`;
    throw new SpecError('config', problem, hint, { file: this.#file, line, column });
  }

  #buildCfg(): Cfg {
    const fields = sectionList.flatMap(({ field, takes }) => {
      const list = this.#lists.get(field) ?? [];
      const value = takes === 'names' ? list : (this.#fields.get(field) ?? list.join(' '));
      return value === '' ? [] : [[field, value] as const];
    });
    const file = this.#file;
    const firstTokens = new Map(this.#tokens.toReversed().map((token) => [token.text, token]));
    const places = new Map([...firstTokens].map(([text, token]) => [text, this.#placeOf(token)]));
    return {
      ...Object.fromEntries(fields),
      constants: this.#constants,
      ...(file !== defaultFileName && { places }),
    } as Partial<Cfg> as Cfg;
  }
}

export function parseCfg(text: string, file = defaultFileName): Cfg {
  return new CfgParser(text, relative('', file)).parse();
}

/** Reads a cfg that is given as a path or as its text. */
export const readCfg = (cfg: string): Cfg => parseCfg(cfgTextOf(cfg), cfgName(cfg));

/** The definitions that a section names. */
export function namesIn(cfg: Cfg, field: CfgField): readonly string[] {
  if (field === 'constants' || field === 'checkDeadlock') return [];
  const value = cfg[field] ?? [];
  return typeof value === 'string' ? value.split(' ') : value;
}

export function formatConstant({ name, at = '', kind, value, module }: CfgConstant): string {
  const assigned = module === undefined ? value : `[${module}] ${value}`;
  return `${name}${at} ${kind} ${assigned}`;
}

export function formatCfg(cfg: Cfg): string {
  const constants = cfg.constants.map(formatConstant);
  const lines = sectionList.flatMap(({ field, keywords: [keyword] }) => {
    const value = field === 'constants' ? constants : (cfg[field] ?? []);
    if (typeof value === 'string') return [`${keyword} ${value}`];
    if (typeof value === 'boolean') return [`${keyword} ${value ? 'TRUE' : 'FALSE'}`];
    return value.length === 0 ? [] : [keyword, ...value.map((each) => `  ${each}`)];
  });
  return `${lines.join('\n')}\n`;
}

/**
 * Whether the cfg has a constraint. TLC counts the states that a constraint excludes, but does not
 * dump them.
 */
export const hasConstraints = ({ constraints, actionConstraints }: Cfg): boolean =>
  constraints.length + actionConstraints.length > 0;
