// TLC's configuration files, read and written. What must hold: formatCfg(parseCfg(text)) says to TLC what text says.

import { cfgTokens, type CfgToken } from '../tlc/cfgTokens.ts';
import { SpecError } from './specError.ts';

export interface CfgConstant {
  readonly name: string;
  /** Of an operator: for which arguments, as in `F(0) = 1`. */
  readonly at?: string;
  /** `=` gives a value, `<-` an operator of the spec (perhaps only in one module). */
  readonly kind: '=' | '<-';
  /** The value as written, or the operator's name. */
  readonly value: string;
  /** `Name <- [Module] Operator`, `Name = [Module] value` */
  readonly module?: string;
}

/** `n1 = n1`: the spec need not declare it, since TLC reads n1 in the values of a cfg as this anyway. */
export const isOwnModelValue = ({ name, kind, value }: CfgConstant): boolean =>
  kind === '=' && name === value;

export interface Cfg {
  readonly specification?: string;
  readonly init?: string;
  readonly next?: string;
  readonly constants: readonly CfgConstant[];
  readonly invariants: readonly string[];
  readonly properties: readonly string[];
  readonly constraints: readonly string[];
  readonly actionConstraints: readonly string[];
  readonly symmetry?: string;
  readonly view?: string;
  readonly alias?: string;
  /** One name, or several separated by spaces. */
  readonly postcondition?: string;
  readonly checkDeadlock?: boolean;
}

const keywords = new Map<string, string>([
  ['SPECIFICATION', 'specification'],
  ['INIT', 'init'],
  ['NEXT', 'next'],
  ['CONSTANT', 'constants'],
  ['CONSTANTS', 'constants'],
  ['INVARIANT', 'invariants'],
  ['INVARIANTS', 'invariants'],
  ['PROPERTY', 'properties'],
  ['PROPERTIES', 'properties'],
  ['CONSTRAINT', 'constraints'],
  ['CONSTRAINTS', 'constraints'],
  ['ACTION_CONSTRAINT', 'actionConstraints'],
  ['ACTION_CONSTRAINTS', 'actionConstraints'],
  ['SYMMETRY', 'symmetry'],
  ['VIEW', 'view'],
  ['ALIAS', 'alias'],
  ['POSTCONDITION', 'postcondition'],
  ['POSTCONDITIONS', 'postcondition'],
  ['CHECK_DEADLOCK', 'checkDeadlock'],
]);

const names = /^\w*[A-Za-z]\w*$/;

class CfgParser {
  readonly #tokens: readonly CfgToken[];
  readonly #file: string;
  #at = 0;
  readonly #single = new Map<string, string>();
  readonly #lists = new Map<string, string[]>();
  readonly #constants: CfgConstant[] = [];

  constructor(text: string, file: string) {
    this.#tokens = cfgTokens(text, file);
    this.#file = file;
  }

  parse(): Cfg {
    while (this.#at < this.#tokens.length) {
      const keyword = this.#take();
      const section = keywords.get(keyword.text);
      if (section === undefined)
        throw this.#bad(`"${keyword.text}" stands where a keyword should`, keyword);
      if (section === 'constants') this.#takeConstants();
      else if (section === 'postcondition') this.#takePostconditions();
      else if (isList(section)) this.#takeList(section);
      else this.#takeSingle(section, keyword);
    }
    return this.#cfg();
  }

  #bad(what: string, { line, column }: Pick<CfgToken, 'line' | 'column'>): SpecError {
    const next = 'Correct the configuration file; TLC reads the same grammar.';
    return new SpecError('config', what, next, { file: this.#file, line, column });
  }

  #take(): CfgToken {
    const token = this.#tokens[this.#at];
    if (!token) {
      throw this.#bad('the file ends too early', this.#tokens.at(-1) ?? { line: 1, column: 1 });
    }
    this.#at += 1;
    return token;
  }

  #peek(ahead = 0): string | undefined {
    return this.#tokens[this.#at + ahead]?.text;
  }

  #takeList(section: string): void {
    const list = this.#lists.get(section) ?? [];
    this.#lists.set(section, list);
    for (;;) {
      const next = this.#peek();
      if (next === undefined || keywords.has(next)) return;
      const token = this.#take();
      if (token.text === ',') continue;
      if (!names.test(token.text)) throw this.#bad(`"${token.text}" is no name`, token);
      list.push(token.text);
    }
  }

  #takePostconditions(): void {
    this.#takeList('postcondition');
    const all = this.#lists.get('postcondition') ?? [];
    if (all.length > 0) this.#single.set('postcondition', all.join(' '));
  }

  #takeSingle(section: string, keyword: CfgToken): void {
    const { text } = this.#take();
    if (this.#single.has(section)) {
      throw this.#bad(`${section.toUpperCase()} is given twice`, keyword);
    }
    if (section === 'checkDeadlock' && text !== 'TRUE' && text !== 'FALSE') {
      throw this.#bad(`CHECK_DEADLOCK is TRUE or FALSE, not "${text}"`, keyword);
    }
    this.#single.set(section, text);
  }

  #takeConstants(): void {
    for (;;) {
      const next = this.#peek();
      if (next === undefined || keywords.has(next)) return;
      const first = this.#take();
      if (first.text === ',') continue;
      const name = this.#qualified(first.text);
      const at = this.#peek() === '(' ? this.#value() : undefined;
      const { text: kind } = this.#take();
      if (kind !== '=' && kind !== '<-') {
        throw this.#bad(`"${name}" is followed by "${kind}", not by = or <-`, first);
      }
      const module = this.#module();
      const value = kind === '=' ? this.#value() : this.#take().text;
      const rest = {
        ...(at === undefined ? {} : { at }),
        ...(module === undefined ? {} : { module }),
      };
      this.#constants.push({ name, kind, value, ...rest });
    }
  }

  /** `Instance!Name`, of which TLC's lexer makes three tokens. */
  #qualified(first: string): string {
    let name = first;
    while (this.#peek() === '!') {
      this.#take();
      name += `!${this.#take().text}`;
    }
    return name;
  }

  /** `[Module]` before what a name stands for there alone. */
  #module(): string | undefined {
    if (this.#peek() !== '[' || this.#peek(2) !== ']') return undefined;
    this.#take();
    const { text } = this.#take();
    this.#take();
    return text;
  }

  /** One value: an atom, or everything up to the closing bracket. */
  #value(): string {
    const pieces: string[] = [];
    let depth = 0;
    do {
      const { text } = this.#take();
      if (['{', '[', '<<', '('].includes(text)) depth += 1;
      if (['}', ']', '>>', ')'].includes(text)) depth -= 1;
      const isSign = text === '-' && /^\d+$/.test(this.#peek() ?? '');
      pieces.push(isSign ? `-${this.#take().text}` : text);
    } while (depth > 0);
    return pieces.join(' ');
  }

  #cfg(): Cfg {
    const one = (section: string): Record<string, string> => {
      const value = this.#single.get(section);
      return value === undefined ? {} : { [section]: value };
    };
    const deadlock = this.#single.get('checkDeadlock');
    const list = (section: string): string[] => this.#lists.get(section) ?? [];
    return {
      ...Object.assign({}, ...singles.map(one)),
      constants: this.#constants,
      invariants: list('invariants'),
      properties: list('properties'),
      constraints: list('constraints'),
      actionConstraints: list('actionConstraints'),
      ...(deadlock === undefined ? {} : { checkDeadlock: deadlock === 'TRUE' }),
    };
  }
}

const singles = ['specification', 'init', 'next', 'symmetry', 'view', 'alias', 'postcondition'];
const isList = (section: string): boolean =>
  !singles.includes(section) && section !== 'checkDeadlock';

export function parseCfg(text: string, file = 'the cfg'): Cfg {
  return new CfgParser(text, file).parse();
}

export function formatCfg(cfg: Cfg): string {
  const lines: string[] = [];
  const one = (keyword: string, value: string | undefined): void => {
    if (value !== undefined) lines.push(`${keyword} ${value}`);
  };
  const many = (keyword: string, values: readonly string[]): void => {
    if (values.length > 0) lines.push(keyword, ...values.map((value) => `  ${value}`));
  };
  one('SPECIFICATION', cfg.specification);
  one('INIT', cfg.init);
  one('NEXT', cfg.next);
  const constants = cfg.constants.map(({ name, at = '', kind, value, module }) => {
    const by = module === undefined ? value : `[${module}] ${value}`;
    return `${name}${at} ${kind} ${by}`;
  });
  many('CONSTANTS', constants);
  many('INVARIANTS', cfg.invariants);
  many('PROPERTIES', cfg.properties);
  many('CONSTRAINTS', cfg.constraints);
  many('ACTION_CONSTRAINTS', cfg.actionConstraints);
  one('SYMMETRY', cfg.symmetry);
  one('VIEW', cfg.view);
  one('ALIAS', cfg.alias);
  one('POSTCONDITION', cfg.postcondition);
  if (cfg.checkDeadlock !== undefined) one('CHECK_DEADLOCK', cfg.checkDeadlock ? 'TRUE' : 'FALSE');
  return `${lines.join('\n')}\n`;
}
