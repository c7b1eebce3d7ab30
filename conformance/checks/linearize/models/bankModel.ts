/**
 * A model of a bank with three operations:
 * - transfer `{from, to, amount}` returns true, or false if it would overdraw `from`.
 * - deposit `{account, amount}` adds to a balance.
 * - read returns all balances.
 *
 * All accounts form one object, so the history is not partitioned. An account that has not been
 * mentioned has a balance of 0.
 */
import { isObject } from '../../../base/collections/isObject.ts';
import type { Model, Shape } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { compared, flagUse, isAcknowledgement, write, writeUse } from './resultUse.ts';
import { builtIn } from './builtIn.ts';

type Balances = Readonly<Record<string, number>>;

/** An account may be a number, which becomes a string when used as a key of the balances. */
type Account = string | number;

interface Transfer {
  readonly from: Account;
  readonly to: Account;
  readonly amount: number;
}

/** Reads only own properties, because an account may be called `constructor`. */
function balanceOf(balances: Balances, account: Account): number {
  return Object.hasOwn(balances, account) ? (balances[account] as number) : 0;
}

function addToBalance(balances: Balances, account: Account, delta: number): Balances {
  return { ...balances, [account]: balanceOf(balances, account) + delta };
}

function step(balances: Balances, operation: Operation): Balances | undefined {
  const { op, value, result, status } = operation;
  if (op === 'read') {
    // The status `info` means that the outcome is unknown, so there is no result to check.
    return status === 'info' || sameBalances(balances, result) ? balances : undefined;
  }
  if (op === 'deposit') {
    const { account, amount } = value as { account: Account; amount: number };
    return addToBalance(balances, account, amount);
  }
  const { from, to, amount } = value as Transfer;
  const hasFunds = balanceOf(balances, from) >= amount;
  // A completed transfer must return false exactly when the funds are insufficient.
  if (status === 'ok' && hasFunds === (result === false)) return undefined;
  return hasFunds ? addToBalance(addToBalance(balances, from, -amount), to, amount) : balances;
}

function sameBalances(balances: Balances, result: unknown): boolean {
  const observed = (result ?? {}) as Balances;
  const accounts = new Set([...Object.keys(balances), ...Object.keys(observed)]);
  return [...accounts].every(
    (account) => balanceOf(balances, account) === balanceOf(observed, account),
  );
}

function validate({ op, value, result, status }: Shape): string | undefined {
  if (op === 'read') {
    const areAllNumbers =
      isObject(result) && Object.values(result).every((b) => typeof b === 'number');
    if (status !== 'ok' || areAllNumbers) return undefined;
    return 'field "result": expected all balances, as {account: number}';
  }
  const fields = op === 'deposit' ? ['account'] : ['from', 'to'];
  const hasAccounts = isObject(value) && fields.every((field) => isAccount(value[field]));
  if (hasAccounts && typeof value['amount'] === 'number') return undefined;
  return `field "value": expected {${fields.join(', ')}, amount}, as the operation is ${op}`;
}

const isAccount = (name: unknown): boolean => typeof name === 'string' || typeof name === 'number';

/** Creates a {@link bank} model with the given initial balances. */
export function bankModel(init: Balances = {}): Model<Balances> {
  return builtIn({
    name: 'bank',
    operations: ['transfer', 'deposit', 'read'],
    init,
    step,
    pure: ({ op, status, result }) => op === 'read' || (status === 'ok' && result === false),
    requires: (op) => (op === 'read' ? ['result'] : ['value']),
    refuses: validate,
    resultUse: (operation) => {
      if (operation.op === 'read') return compared;
      return operation.op === 'transfer' ? flagUse(operation) : writeUse(operation);
    },
  });
}

/** Bank accounts with `deposit`, `transfer` and a `read` of all balances. */
export const bank: Model<Balances> = bankModel();

/**
 * The state until the first read has revealed the balances. `moved` holds the net change of each
 * account so far.
 */
interface UnknownBalances {
  readonly moved: Balances;
}

/**
 * A bank whose initial balances are unknown, as in Jepsen's histories. The first read determines
 * the balances.
 */
export const bankWithUnknownBalances: Model<UnknownBalances | Balances> = {
  ...bankModel(),
  init: { moved: {} },
  // Even a read is not read-only (`pure`) here, because the first read determines the balances.
  pure: () => false,
  // Until the first read, a transfer cannot be wrong.
  resultUse: (operation) => {
    if (operation.op === 'read') return compared;
    const isFlag = operation.result === false || isAcknowledgement(operation);
    return isFlag ? write : writeUse(operation);
  },
  step: (state, operation) => {
    const { moved: netChanges } = state as UnknownBalances;
    if (typeof netChanges !== 'object') return step(state as Balances, operation);
    const { op, value, result, status } = operation;
    if (op === 'read') return status === 'info' ? state : (result as Balances);
    if (result === false) return state;
    const { from, to, amount } = value as Transfer;
    return { moved: addToBalance(addToBalance(netChanges, from, -amount), to, amount) };
  },
};
