/**
 * The supported consistency models and their command-line names. A single `Consistency` value
 * selects the model, so every level is requested in the same way.
 */
import { HistoryError } from '../../base/errors/historyError.ts';

export const sessionGuarantees = [
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
] as const;

/** One of the four session guarantees of Terry et al. (1994). */
export type SessionGuarantee = (typeof sessionGuarantees)[number];

export const causalLevels = ['causal', 'causal-convergence', 'causal-memory'] as const;

/** A variant of causal consistency, as defined by Bouajjani et al. (2017). */
export type CausalLevel = (typeof causalLevels)[number];

export const isolationLevels = [
  'read-uncommitted',
  'read-committed',
  'read-atomic',
  'strong-session-read-atomic',
  'repeatable-read',
  'snapshot-isolation',
  'strong-session-snapshot-isolation',
  'strong-snapshot-isolation',
  'serializable',
  'strong-session-serializable',
  'strict-serializable',
  'serializable-and-per-item-linearizable',
] as const;

/** A transaction isolation level that {@link checkTransactions} supports. */
export type IsolationLevel = (typeof isolationLevels)[number] | 'causal';

/** A consistency model with its parameters. See {@link consistencyNamed}. */
export type Consistency =
  | { readonly kind: 'linearizable' | 'sequential' }
  | { readonly kind: 'causal'; readonly level: CausalLevel }
  | { readonly kind: 'session'; readonly guarantees: readonly SessionGuarantee[] }
  | { readonly kind: 'staleness'; readonly bound: number }
  | { readonly kind: 'transactions'; readonly level: IsolationLevel };

/** The supported consistency models, as listed in help and error messages. */
export const consistencyNames: readonly string[] = [
  'linearizable',
  'sequential',
  ...causalLevels,
  'session[=GUARANTEE,…]',
  'staleness=N',
  ...isolationLevels,
];

/**
 * Parses a name such as `sequential`, `session=monotonic-reads` or `staleness=500`.
 * @throws {@link HistoryError} if the name or its parameter is invalid.
 */
export function consistencyNamed(text: string): Consistency {
  const [name = '', ...rest] = text.split('=');
  const value = rest.length === 0 ? undefined : rest.join('=');
  if (name === 'session') return { kind: 'session', guarantees: parseGuarantees(value) };
  if (name === 'staleness') return { kind: 'staleness', bound: parseStalenessBound(value) };
  if (value !== undefined) throw unknownNameError(text);
  if (name === 'linearizable' || name === 'sequential') return { kind: name };
  const causal = causalLevels.find((level) => level === name);
  if (causal !== undefined) return { kind: 'causal', level: causal };
  const level = isolationLevels.find((each) => each === name);
  if (level !== undefined) return { kind: 'transactions', level };
  throw unknownNameError(text);
}

/** Returns true if the consistency model depends on which process ran each operation. */
export function dependsOnProcesses(consistency: Consistency): boolean {
  if (consistency.kind === 'transactions') {
    return consistency.level === 'causal' || consistency.level.startsWith('strong-session');
  }
  return consistency.kind !== 'linearizable' && consistency.kind !== 'staleness';
}

/** Returns true if the consistency model depends on the real-time order between processes. */
export function dependsOnRealTime(consistency: Consistency): boolean {
  if (consistency.kind !== 'transactions')
    return consistency.kind === 'linearizable' || consistency.kind === 'staleness';
  const { level } = consistency;
  return (
    level.startsWith('strict') ||
    level.endsWith('linearizable') ||
    level === 'strong-snapshot-isolation'
  );
}

/**
 * Returns true if `text` names an isolation level. Such a history is read as transactions,
 * regardless of the requested data model.
 */
export function isIsolationLevel(text: string): boolean {
  return isolationLevels.some((level) => level === text);
}

function parseGuarantees(value: string | undefined): readonly SessionGuarantee[] {
  if (value === undefined) return sessionGuarantees;
  return value.split(',').map((name) => {
    const found = sessionGuarantees.find((each) => each === name);
    if (found !== undefined) return found;
    throw new HistoryError(
      `unknown session guarantee "${name}"; expected one of ${sessionGuarantees.join(', ')}`,
    );
  });
}

function parseStalenessBound(value: string | undefined): number {
  const bound = Number(value);
  if (value !== undefined && /^\d+(?:\.\d+)?$/.test(value) && bound <= Number.MAX_SAFE_INTEGER)
    return bound;
  throw new HistoryError(
    'staleness needs a bound, as a plain number in the time unit of the history: staleness=500',
  );
}

function unknownNameError(text: string): HistoryError {
  return new HistoryError(
    `unknown consistency model "${text}"; expected one of ${consistencyNames.join(', ')}`,
  );
}
