/** Splits SQL into tokens, and works out the text that PL/pgSQL builds for EXECUTE. */

export interface Token {
  /**
   * What patterns match: a symbol, `'` for any string, or a name. `Shop` and `"shop"` both give
   * `shop`, and `"My shop"` gives `My%20shop`.
   */
  readonly key: string;
  /** The contents of a string. */
  readonly value?: string;
  readonly source: string;
  readonly offset: number;
}

/** Stands for a part of a statement that only the server can compute. */
export const computed = '_computed_';

export const keyOf = (name: string): string =>
  name.replaceAll(/[^\w$\u0080-\uffff]/g, (each) => `%${each.charCodeAt(0).toString(16)}`);

export const keysOf = (tokens: readonly Token[]): string => tokens.map(({ key }) => key).join(' ');

const tokenPattern =
  /--[^\r\n]*|\/\*|E'(?<escaped>[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*)'?|'(?<plain>[^']*(?:''[^']*)*)'?|(?<tag>\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$)(?<body>[^]*?)(?:\k<tag>|$)|(?:U&)?"(?<name>[^"]*(?:""[^"]*)*)"|[\w$\u0080-\uffff]+|\|\||:[:=]|\S/gi;

/** Comments nest. */
function endOfComment(sql: string, start: number): number {
  let depth = 0;
  for (const { 0: mark, index } of sql.slice(start).matchAll(/\/\*|\*\//g))
    if ((depth += mark === '/*' ? 1 : -1) === 0) return start + index + 2;
  return sql.length;
}

export function statementsOf(sql: string): Token[][] {
  const statements: Token[][] = [[]];
  const pattern = new RegExp(tokenPattern);
  for (let match; (match = pattern.exec(sql)) !== null;) {
    const { 0: source, index: offset } = match;
    const { escaped, plain, body, name } = match.groups!;
    const value =
      body ??
      plain?.replaceAll("''", "'") ??
      escaped?.replaceAll(/\\[nrt]|[\\']([^])/g, (_, character?: string) => character ?? '\n');
    const tokens = statements.at(-1)!;
    if (source === '/*') pattern.lastIndex = endOfComment(sql, offset);
    else if (source === ';') statements.push([]);
    else if (value !== undefined) tokens.push({ key: "'", value, source, offset });
    else if (!source.startsWith('--')) {
      const key = name === undefined ? source.toLowerCase() : keyOf(name.replaceAll('""', '"'));
      tokens.push({ key, source, offset });
    }
  }
  return statements;
}

/** Splits at the separators outside parentheses, and stops at a parenthesis that was opened earlier. */
export function split(tokens: readonly Token[], ...separators: string[]): Token[][] {
  const parts: Token[][] = [[]];
  let depth = 0;
  for (const token of tokens) {
    if (token.key === '(') depth += 1;
    if (token.key === ')' && (depth -= 1) < 0) break;
    if (depth === 0 && separators.includes(token.key)) parts.push([]);
    else parts.at(-1)!.push(token);
  }
  return parts;
}

/** The known values of variables, and of functions such as `current_database`. */
export type Values = Map<string, string>;

const quoted = (text = computed, mark = '"'): string =>
  mark + text.replaceAll(mark, mark + mark) + mark;

function format([template = computed, ...args]: readonly string[]): string {
  let position = 0;
  return template.replaceAll(/%(?:(\d+)\$)?([sIL%])/g, (_, given?: string, type?: string) => {
    if (type === '%') return type;
    position = given === undefined ? position + 1 : Number(given);
    const value = args[position - 1] ?? computed;
    return type === 's' ? value : quoted(value, type === 'I' ? '"' : "'");
  });
}

/** `format('DROP ROLE %I, ', 'ann') || f(x)` gives `DROP ROLE "ann", _computed_`. */
export function evaluate(tokens: readonly Token[], values: Values): string {
  const expression = split(tokens, 'into', 'using', 'from', 'loop')[0]!;
  const valueOf = (term: readonly Token[]): string => {
    const { key = '', value } = term[0] ?? {};
    if (value !== undefined) return term.map((each) => each.value ?? '').join('');
    if (['(', 'select', 'pg_catalog', '.'].includes(key)) return evaluate(term.slice(1), values);
    if (term[1]?.key !== '(') return values.get(key) ?? computed;
    const args = split(term.slice(2), ',').map((each) => evaluate(each, values));
    if (key === 'format') return format(args);
    if (key === 'concat') return args.join('');
    return key === 'quote_ident' ? quoted(args[0]) : (values.get(key) ?? computed);
  };
  return split(expression, '||').map(valueOf).join('');
}

/** Records what a statement of PL/pgSQL assigns, if anything. */
export function assign(tokens: readonly Token[], values: Values): void {
  const [target, expression] = split(tokens, ':=', '=', 'default', 'in');
  const [first, second] = target!.map(({ key }) => key);
  if (first === 'select') {
    const name = split(tokens, 'into')[1]?.find(({ key }) => key !== 'strict');
    if (name === undefined) return;
    const start = second === 'into' ? tokens.indexOf(name) + 1 : 0;
    values.set(name.key, evaluate(tokens.slice(start), values));
  } else if (first !== undefined && expression !== undefined)
    values.set(
      /^for(each)?$/.test(first) ? (second ?? first) : first,
      evaluate(expression, values),
    );
}
