/**
 * Decides whether a text is harmless in a read-only transaction. The server tells the queries that read
 * from those that write, as through a function or a WITH. But it allows some changes even there, such as
 * ALTER SYSTEM, COPY to a file, or a procedure that commits and then writes. So only queries are sent, and
 * the statements that concern no more than their session.
 */
import { objectionToCall } from '../serverRules.ts';
import { keysOf, statementsOf, type Token } from '../sqlTokens.ts';

/** Lasts until the end of the transaction, so it cannot reach the other clients of a pooler. */
export const readOnlySql = 'SET transaction_read_only = on';

const query =
  /^(\(|select|with|table|values|explain|declare|fetch|move|prepare|execute|copy .* to stdout)( |$)/;
const sessionStatement =
  /^(begin|start|commit|end|rollback|abort|savepoint|release|set|reset|show|close|deallocate|discard|listen|unlisten)( |$)/;
/** The server does not notice a table that EXPLAIN ANALYZE creates. */
const unnoticedWrite =
  /^((prepare transaction|(commit|rollback) prepared) '|explain (.* )?(create|into|execute) )/;
/** These act even in a read-only transaction, those on large objects up to version 15. */
const actingFunction =
  /^(lo_(creat|create|from_bytea|import|put|truncate|truncate64|unlink)|lowrite|pg_(notify|promote|reload_conf|terminate_backend|cancel_backend|stat_reset\w*|\w*replication_slot\w*|logical_slot_get\w*|logical_emit_message))$/;

const callsActingFunction = (statement: readonly Token[]): boolean =>
  statement.some(
    ({ key }, i) =>
      statement[i + 1]?.key === '(' &&
      (actingFunction.test(key) || objectionToCall(key) !== undefined),
  );

/** The statements that the server answers. */
export const nonEmptyStatementsOf = (text: string): Token[][] =>
  statementsOf(text).filter((tokens) => tokens.length > 0);

/** Whether the statement needs `readOnlySql` before it. */
export const isQuery = (statement: readonly Token[]): boolean => query.test(keysOf(statement));

export function canRunReadOnly(text: string): boolean {
  return nonEmptyStatementsOf(text).every((statement) => {
    const keys = keysOf(statement);
    if (unnoticedWrite.test(keys) || callsActingFunction(statement)) return false;
    return query.test(keys) || sessionStatement.test(keys);
  });
}

/** For a text that the server will not judge: whether it writes, even if none of its functions does. */
export function isEvidentWrite(text: string): boolean {
  const keys = keysOf(statementsOf(text).flat());
  return !canRunReadOnly(text) || / (into|update|delete) /.test(keys);
}
