/**
 * Applies the `ServerRules` to all that a text would run: its statements, the bodies of DO blocks and
 * of the functions that it calls, and the strings that those give to EXECUTE.
 *
 * A text is read whole before any of it is sent, with every branch of a body, but without comments
 * and data. PGlite has no other database, so no statement is refused there.
 */
import { printable } from '../text/printable.ts';
import { shorten } from '../text/shorten.ts';
import { usageError } from './errors.ts';
import type { Refusal } from './refusal.ts';
import { objectionToCall, type Objection, type ServerRules } from './serverRules.ts';
import { assign, computed, evaluate, keysOf, split, statementsOf } from './sqlTokens.ts';
import type { Token, Values } from './sqlTokens.ts';

interface Finding {
  readonly objection: Objection;
  readonly statement: readonly Token[];
  /** Where the outermost statement begins. */
  readonly offset: number;
}

interface Routine {
  readonly parameters: readonly string[];
  readonly body: string;
}

const shownLengthMax = 100;
const acceptedTextsMax = 1_000;
/** In PL/pgSQL, a statement also begins after one of these. */
const openers: readonly string[] = ['declare', 'begin', 'then', 'else', 'loop'];
/** These mention a function without calling it. */
const mention = /^(grant|revoke|comment|drop|alter (function|procedure|routine)) /;

/** Any string may hold a password, and so may the arguments of a command of psql. */
function show(statement: readonly Token[]): string {
  if (statement[0]!.key === '\\') return `\\${statement[1]!.source}`;
  const words = statement.map(({ key, source, offset }, i) => {
    const last = statement[i - 1];
    const space = last && last.offset + last.source.length < offset ? ' ' : '';
    return space + (key === "'" ? "'…'" : source.replaceAll(computed, '…'));
  });
  const text = words.join('').replace(/(\bpassword\b)[^]+/i, '$1 …');
  return printable(shorten(text, shownLengthMax));
}

export class StatementCheck {
  readonly database: string;
  /** A function changes nothing until it is called. */
  readonly #routines = new Map<string, Routine>();
  /** The bodies that are being checked, since they may be recursive. */
  readonly #open = new Set<string>();
  /** A search sends the same few texts thousands of times. */
  readonly #accepted = new Set<string>();
  readonly #rules: ServerRules;

  constructor(rules: ServerRules) {
    this.#rules = rules;
    this.database = rules.database;
  }

  refusalOf(sql: string, parameters?: readonly unknown[]): Refusal | undefined {
    const given = Array.from(parameters ?? [], (each) =>
      typeof each === 'string' ? each : computed,
    );
    const key = [sql, ...given].join('\0');
    if (this.#accepted.has(key)) return undefined;
    const finding = this.#findInText(sql, this.#valuesOf(given), false);
    if (finding === undefined) {
      if (this.#accepted.size >= acceptedTextsMax) this.#accepted.clear();
      this.#accepted.add(key);
      return undefined;
    }
    const [reason, next] = finding.objection;
    const line = sql.slice(0, finding.offset).split('\n').length;
    const where = sql.includes('\n') ? ` (line ${line} of the SQL)` : '';
    return (source) =>
      usageError(
        `\`${show(finding.statement)}\` at ${source}${where} was refused: it ${reason}`,
        next,
      );
  }

  #valuesOf(args: readonly string[], names: readonly string[] = []): Values {
    const { database, user } = this.#rules;
    return new Map([
      ...['current_database', 'current_catalog'].map((name) => [name, database] as const),
      ...['current_user', 'current_role', 'session_user'].map((name) => [name, user] as const),
      ...args.map((value, i) => [`$${i + 1}`, value] as const),
      ...names.map((name, i) => [name, args[i] ?? computed] as const),
    ]);
  }

  #findInText(sql: string, values: Values, isBody: boolean): Finding | undefined {
    if (this.#open.has(sql)) return undefined;
    this.#open.add(sql);
    try {
      for (const whole of statementsOf(sql))
        for (const statement of isBody ? split(whole, ...openers) : [whole]) {
          const finding = this.#find(statement, values);
          if (finding !== undefined) return { ...finding, offset: statement[0]!.offset };
          if (isBody) assign(statement, values);
        }
      return undefined;
    } finally {
      this.#open.delete(sql);
    }
  }

  #find(statement: readonly Token[], values: Values): Omit<Finding, 'offset'> | undefined {
    const keys = keysOf(statement);
    if (/^create (or replace )?(function|procedure) .* as '/.test(keys))
      return void this.#define(statement);
    const objection = this.#rules.objectionTo(keys, () => {
      const at = statement.findIndex((_, i) => keysOf(statement.slice(i, i + 2)) === 'datname =');
      return at < 0 ? computed : evaluate(split(statement.slice(at + 2), 'and')[0]!, values);
    });
    if (objection !== undefined) return { objection, statement };
    if (mention.test(keys)) return undefined;
    for (const [i, { key, value }] of statement.entries()) {
      let finding: Finding | undefined;
      if (value !== undefined && keys.startsWith('do '))
        finding = this.#findInText(value, this.#valuesOf([]), true);
      else if (key === 'execute')
        finding = this.#findInText(evaluate(statement.slice(i + 1), values), values, false);
      else if (statement[i + 1]?.key === '(') {
        const toCall = objectionToCall(key);
        if (toCall !== undefined) return { objection: toCall, statement };
        const routine = this.#routines.get(key);
        if (routine === undefined) continue;
        const args = split(statement.slice(i + 2), ',').map((each) => evaluate(each, values));
        finding = this.#findInText(routine.body, this.#valuesOf(args, routine.parameters), true);
      }
      if (finding !== undefined) return finding;
    }
    return undefined;
  }

  #define(statement: readonly Token[]): void {
    const at = statement.findIndex(({ key }) => key === '(');
    const body = split(statement, 'as')[1]?.[0]?.value;
    if (at < 0 || body === undefined) return;
    const parameters = split(statement.slice(at + 1), ',').map(
      (tokens) => tokens.find(({ key }) => key !== 'in')?.key ?? computed,
    );
    this.#routines.set(statement[at - 1]!.key, { parameters, body });
    this.#accepted.clear();
  }
}
