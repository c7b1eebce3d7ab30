/**
 * The gap ids that a stored baseline or a config may still name. The reader of baselines maps each
 * to its successor. In a config it is an error, since accepting the successor may accept more.
 */
import type { BaselineEntry } from './baseline.ts';
import type { GapId } from './gapKinds.ts';

/** The ids that were merged into each of today's. */
const mergedIds: Readonly<Partial<Record<GapId, readonly string[]>>> = {
  'nothing-checked': [
    'unchecked-binding',
    'unchecked-history',
    'unchecked-trace',
    'vacuous-proof',
    'write-only-history',
    'no-process-order',
    'unbounded-staleness',
    'constant-state',
    'no-rule-applies',
    'unanswered-operation',
    'unchecked-writes',
    'mostly-waived',
  ],
  unfinished: [
    'unchecked-mutant',
    'search-ended-by-spec',
    'short-races-unfinished',
    'missing-behaviour',
  ],
  'unchecked-property': ['ignored-cfg-section'],
  'unchecked-rule': ['no-candidate', 'skipped-goal'],
  'not-selected': ['other-tier', 'replay-shard', 'other-shards', 'unselected-mutants'],
  'skipped-property': ['skipped-temporal-check'],
  'suspect-input': ['unread-value', 'missing-outcomes'],
  'ineffective-formula': [
    'constant-property',
    'tautology',
    'unknown-string',
    'ineffective-except',
    'unrelated-subscript',
    'assumed-property',
    'ignored-conjunct',
    'ignored-text',
    'trivial-property',
    'unlisted-rule',
  ],
  'replaced-definition': ['partial-override'],
  'action-never-taken': ['action-not-shown-enabled'],
  'ignored-setting': ['ignored-constant'],
  'tlc-only': ['unconfirmed-liveness'],
  'unchecked-liveness': ['combination-liveness'],
  'fixed-constant': ['not-inductive-elsewhere', 'hidden-assumption'],
  'behind-failure': ['often-waived'],
  'waived-failure': ['waived-check', 'run-cut-short'],
  'unrun-code': ['unreached-mutant'],
  'unmeasured-code': ['unaudited-binding'],
  'repeated-element': ['repeated-elements'],
  'property-unchecked-for-code': ['goal-on-hidden-variable'],
  'no-schedule-bound': ['unvisited-states'],
  'excused-result': ['conflicting-answers'],
  'excused-error': ['undeclared-conflict'],
  'unchecked-final-state': ['variable-unchecked-after-fault', 'uncompared-results'],
  'unscheduled-step': ['unscheduled-callback', 'unscheduled-commit', 'unawaited-store-call'],
  'unguarded-connection': ['unguarded-child'],
  'unfired-timers': ['pending-timer'],
  'unrecorded-value': [
    'incomplete-event',
    'unconstrained-event',
    'unrecorded-variable',
    'unrecorded-argument',
    'unnamed-action',
    'empty-recording',
  ],
  'coarse-times': [
    'assumed-precision',
    'rounded-time',
    'unordered-processes',
    'no-real-time-order',
  ],
  'ignored-field': ['ignored-record'],
  'ambiguous-form': ['mixed-types', 'normalized-values', 'merged-spellings'],
  'weak-workload': ['constant-values', 'trivial-transactions', 'isolated-processes'],
  'undecided-step': ['undecided-cluster-history'],
  'incomplete-view': ['inferred-learners', 'unjudged-members', 'constant-field', 'sorted-values'],
  'event-never-happened': ['event-without-effect', 'no-outage', 'no-restarts'],
  'no-rules': ['no-history-check', 'no-convergence-check'],
  'shared-state': ['state-survives-crash'],
  'binding-model-not-replayed': ['binding-in-long-tier'],
  'unnamed-violation': ['only-expected-violations'],
  'unlisted-file': ['unlisted-cfg', 'unlisted-binding', 'unlisted-mutants'],
  'changed-unchecked-code': ['no-longer-called'],
};

/** For an id that now blocks, the id of those of its gaps that a baseline may still carry. */
const splitIds: ReadonlyMap<string, GapId> = new Map([
  ['ignored-result', 'unread-reply'],
  ['initial-states-only', 'ineffective-formula'],
  ['skipped-check', 'recorded-graph'],
  ['truncated-trace', 'untaken-edges'],
  ['unchecked-property', 'unchecked-liveness'],
  ['untaken-action', 'untaken-edges'],
]);

/** For a former id whose gaps had no name, the name that now tells them from its successor's others. */
const givenNames: ReadonlyMap<string, string> = new Map([
  ['inferred-learners', 'learners'],
  ['no-candidate', 'VotesForLaterLog'],
  ['no-convergence-check', 'convergence'],
  ['no-outage', 'outage'],
  ['no-restarts', 'restart'],
  ['sorted-values', 'order'],
  ['unlisted-mutants', 'mutants.json'],
]);

const isAnError = 'what it reported is now an error';
const isUnused = 'nothing reports it any more';

/** What became of the ids that have no successor. */
const removedIds: Readonly<Record<string, string>> = {
  'repeated-constant': isAnError,
  'unknown-setting': isAnError,
  'ignored-model': isAnError,
  'nothing-to-mutate': isAnError,
  'no-tours': isAnError,
  'code-without-binding': isAnError,
  'kept-role': isAnError,
  'overridden-constant':
    "the cfg's value is now checked, unless a recorded spec has `runConstants`",
  'equivalent-mutant': 'such mutants are now only counted',
  'invalid-mutant': 'such mutants are now only counted',
  'unsplit-statements': 'it is a limit of every search, which the manual states',
  'unscheduled-waiters': 'it is a limit of every search, which the manual states',
  'undecided-instance': isUnused,
  'bounded-control': isUnused,
  'no-goals': isUnused,
  'discarded-result': isUnused,
  'excused-failure': isUnused,
  'guard-in-binding': isUnused,
  'memoized-steps': isUnused,
  'order-of-sets': isUnused,
  'shadowed-name': isUnused,
  'uncalled-code': isUnused,
  'unobserved-field': isUnused,
};

const successorOf = (id: string): string | undefined =>
  Object.entries(mergedIds).find(([, former]) => former.includes(id))?.[0];

export function migratedEntry(entry: BaselineEntry): BaselineEntry {
  const id = successorOf(entry.id) ?? splitIds.get(entry.id);
  return id === undefined ? entry : { ...entry, id, name: entry.name ?? givenNames.get(entry.id) };
}

/** Says what to write in place of a former id. Undefined for any other text. */
export function formerIdAdvice(id: string): string | undefined {
  if (Object.hasOwn(removedIds, id)) return `${removedIds[id]}, so delete this key`;
  const successor = successorOf(id);
  if (successor === undefined) return undefined;
  const name = givenNames.has(id) ? `, with the name "${givenNames.get(id)}"` : '';
  const rest = id === 'unscheduled-callback' ? ', or of "weak-fake" where a schedule fails' : '';
  return `it is now part of "${successor}"${name}${rest}`;
}
