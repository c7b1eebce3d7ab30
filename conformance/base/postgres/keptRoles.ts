/**
 * Lets a schema run although a role that it replaces may be in real use. A role that has powers, but no
 * mark, is either real or was left behind by a run that wrote none. If the schema
 * gives it the same powers, the role is kept, and the statements that would change it are skipped.
 */
import { usageError } from './errors.ts';
import type { Role, ServerFacts } from './serverRoles.ts';
import { keyOf, keysOf, split, statementsOf, type Token } from './sqlTokens.ts';
import { openers } from './statementCheck.ts';

/** Valid both in SQL and in PL/pgSQL. */
const emptyStatement = "DO 'BEGIN END'";
const roleCommand =
  /^(create|alter|drop) (?:role|user|group) (if exists )?(?!\S+ (?:in database|rename|add|drop) )/;

export class KeptRoles {
  readonly #candidates: ReadonlyMap<string, Role>;
  readonly #created = new Set<Role>();
  readonly #dropped = new Set<Role>();
  readonly #kept = new Set<Role>();
  /** The keys of each statement that names a candidate. */
  readonly #mentions: string[][] = [];

  constructor({ roles }: ServerFacts) {
    const candidates = roles.filter(({ mayBeLeftOver }) => mayBeLeftOver);
    this.#candidates = new Map(candidates.map((role) => [keyOf(role.name), role]));
  }

  get names(): string[] {
    return [...this.#kept].map(({ name }) => name);
  }

  /** Keeps the line numbers. The guard refuses any change of such a role that remains in the text. */
  withoutChanges(sql: string, isBody = false): string {
    if (this.#candidates.size === 0) return sql;
    const statements = statementsOf(sql).flatMap((whole) =>
      isBody ? split(whole, ...openers) : [whole],
    );
    let result = '';
    let copied = 0;
    for (const statement of statements.filter(({ length }) => length > 0)) {
      const start = statement[0]!.offset;
      const last = statement.at(-1)!;
      const end = last.offset + last.source.length;
      result += sql.slice(copied, start) + this.#rewrite(statement, sql.slice(start, end));
      copied = end;
    }
    return result + sql.slice(copied);
  }

  /** Call this once the whole schema was seen. Throws if it cannot have created a kept role. */
  checkPowers(source: string): void {
    for (const role of this.#kept) {
      const words = this.#mentions.filter((keys) => keys.includes(keyOf(role.name))).flat();
      const foreign = [...role.memberOf, ...role.attributes].filter(
        (power) => !words.includes(keyOf(power)),
      );
      if (foreign.length === 0 && this.#created.has(role)) continue;
      const difference = foreign.length === 0 ? 'create it' : `give it ${foreign.join(', ')}`;
      throw usageError(
        `a change of the role ${role.name} by the \`schema\` at ${source} was refused: other databases may depend on that role, since the schema does not ${difference}`,
        'Leave out the statements on that role, or use a role that no other database uses.',
      );
    }
  }

  #rewrite(statement: readonly Token[], text: string): string {
    const keys = statement.map(({ key }) => key);
    const body = statement.find(({ source }) => source.startsWith('$'))?.value;
    if (keys[0] === 'do' && body) return text.replace(body, () => this.withoutChanges(body, true));
    if (keys.some((key) => this.#candidates.has(key))) this.#mentions.push(keys);
    const [, verb, ifExists] = roleCommand.exec(keysOf(statement)) ?? [];
    if (verb === undefined) return text;
    const head = statement.slice(0, ifExists ? 4 : 2);
    const names = statement
      .slice(head.length, verb === 'drop' ? undefined : 3)
      .filter(({ key }) => key !== ',');
    const others = names.filter(({ key }) => !this.#skip(verb, key));
    if (others.length === names.length) return text;
    const sources = (tokens: Token[]): string[] => tokens.map(({ source }) => source);
    const rest =
      others.length === 0 ? emptyStatement : `${sources(head).join(' ')} ${sources(others).join()}`;
    return rest + text.replaceAll(/[^\n]/g, '');
  }

  /** Records a command on a role, and returns whether it is skipped. */
  #skip(verb: string, key: string): boolean {
    const role = this.#candidates.get(key);
    if (role === undefined) return false;
    if (verb === 'create') {
      this.#created.add(role);
      // Otherwise it fails, as the schema may expect.
      return this.#dropped.has(role);
    }
    if (verb === 'drop') this.#dropped.add(role);
    this.#kept.add(role);
    return true;
  }
}
