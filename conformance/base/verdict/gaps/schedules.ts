import type { GapKindTable } from './gapKind.ts';
import { stepsSetting } from './replay.ts';

export const scheduleGaps = {
  'no-schedule-bound': {
    meaning: 'The search of schedules ended before it completed even its lowest bound.',
    next: `Raise ${stepsSetting}, or use a smaller model.`,
  },
  'calls-not-overlapped': {
    meaning: 'The calls of an action, or all calls, were excluded from the search of schedules.',
    next: 'Set `overlap` or `overlap.except` in the binding.',
  },
  'pair-not-overlapped': {
    meaning: 'Calls of two actions were never open at once, or never while they conflicted.',
    next: `Use a model with at least two callers, or raise ${stepsSetting}.`,
  },
  'uncontrolled-await': {
    meaning: 'An action awaits something at which the search of schedules cannot pause it.',
    next: 'Set `deterministic: true`, and wrap each store in `runtime.interleave`.',
  },
  'wrapped-code': {
    meaning: 'Only the binding calls a wrapped object, whose methods await calls that never pause.',
    next: 'Wrap the store in `runtime.interleave`, instead of the code that uses it.',
    strictSince: '0.4',
    formerId: 'uncontrolled-await',
  },
  'unwrapped-handle': {
    meaning: 'The code passed only when some objects from its store were not wrapped.',
    next: 'If no such object leads to the store, pass `handles: false` to `runtime.interleave`.',
  },
  'unscheduled-callback': {
    meaning: 'Races and faults inside a callback or a cursor of a store were not all checked.',
    next: 'Pass `callbacks: true` to `runtime.interleave` if the store isolates and rolls back as the real one does, or accept this gap.',
    strictSince: '0.4',
  },
  'excused-after-fault': {
    meaning: 'A call went wrong after a fault, which may have left a lock or outdated the binding.',
    next: 'Accept this gap if the code recovers in time. `overlap.faults: 1` makes a wrong state a violation.',
    strictSince: '0.4',
  },
  'module-timer': {
    meaning: 'The code passed only when a timer of one instance fired at the start of the next.',
    next: 'Keep that state in the instance instead of its module, or reset it in `start`.',
  },
  'single-connection': {
    meaning: 'PGlite ran one transaction at a time, so no anomaly between two of them could occur.',
    next: 'Give `scratchDatabase` the `url` of a PostgreSQL server.',
  },
  'store-choices-off': {
    meaning: 'The search left out some answers that the real store may give.',
    next: 'Use `scratchTables` of `bisim/dynamodb`, with as little as possible in `without`.',
    strictSince: '0.4',
  },
  'unscheduled-commit': {
    meaning: 'A procedure or a query commits before its end, and no other call ran at that commit.',
    next: 'Send each transaction as a query of its own, or accept this gap.',
    strictSince: '0.5',
  },
  'unsplit-statements': {
    meaning:
      'A PostgreSQL statement was interrupted only at a lock, or by one call before its commit.',
    next: 'To race the parts of a query, send them as separate queries between BEGIN and COMMIT.',
    strictSince: '0.5',
  },
  'kept-role': {
    meaning: 'The schema changes a role that may be in real use, so the role was left as it is.',
    next: 'If only an earlier run has left the role behind, drop it once. Otherwise, accept this gap.',
    strictSince: '0.5',
  },
  'unguarded-connection': {
    meaning: 'A child process, a native add-on or background work may have used another database.',
    next: 'Send its statements through the scratch pool, or accept this gap if it uses no other database.',
    strictSince: '0.5',
  },
  'unscheduled-waiters': {
    meaning: 'Two statements waited for locks at once. The rest of such a schedule was not varied.',
    next: 'Accept this gap: the server decides which waiter goes first. Two calls are not affected.',
  },
  'unawaited-store-call': {
    meaning: 'An action returned before one of its store calls, which was never made to fail.',
    next: 'Await the store call, or make the background work an action of the spec.',
  },
  'faults-not-injected': {
    meaning: 'The code has store calls, but none was made to fail.',
    next: `Raise \`overlap.faults\` in the binding, or ${stepsSetting}.`,
  },
  'undeclared-fault': {
    meaning:
      'The code failed after a fault or a behaviour of its store that its binding does not promise to survive.',
    next: 'If the store can fail or the process crash there, set `overlap.faults` to 1, which makes this a violation with a schedule. Otherwise, set it to 0.',
    strictSince: '0.3',
  },
  'undeclared-conflict': {
    meaning: 'An error that looks like a conflict in PostgreSQL reached a caller.',
    next: 'If callers expect it, list it in `overlap.errors`. Otherwise, set that to [], which makes this a violation with a schedule.',
    strictSince: '0.3',
  },
  'excused-error': {
    meaning: 'An error reached a caller, and was excused because of another call.',
    next: 'Handle the error in the code, or set `overlap.strict` to get a schedule that shows it.',
  },
  'excused-refusal': {
    meaning: 'A call was refused where the spec allows it, and was excused as contention.',
    next: 'Retry in the code, or set `overlap.strict` to get a schedule that shows it.',
  },
  'excused-result': {
    meaning: 'A call reported success without its effect, or a refusal with it, and was excused.',
    next: 'Return true or false from the action, and let the errors of the store reach it.',
  },
  'completed-by-retry': {
    meaning: 'A fault left a call half done, and only its retry completed it.',
    next: 'Make sure that every caller retries after an error or a crash.',
  },
  'uncompared-results': {
    meaning: 'The values that calls returned were not compared with those of sequential runs.',
    next: 'Use a model with one initial state and no `choices`, or set `overlap.results` to false.',
  },
  'no-spec': {
    meaning: 'A binding has no spec, so the code was compared only with its own sequential runs.',
    next: 'Add a spec, to check that each call is also right when it runs alone.',
    declaredBy: 'a binding without `spec`',
  },
  'generated-values': {
    meaning: 'Ids, random values, timestamps or the order of rows differed from a sequential run.',
    next: 'If such a value matters, return or observe what it refers to instead.',
    declaredBy: 'a binding without `spec`',
  },
  'unobserved-store': {
    meaning: 'A binding without a spec wraps a store, but has no `observe` that reads it.',
    next: 'Return effects such as sent messages or charges from `observe`. A cache needs only an action that reads through it.',
  },
  'pending-timer': {
    meaning: 'A call of a binding without a spec set a timer, and no action let it fire.',
    next: 'If the timer does work, add an action that calls `runtime.advance`. Otherwise clear it.',
  },
  'ignored-data': {
    meaning: 'Tables or columns of a scratch database were left out of the compared state.',
    next: 'Remove them from `ignore` of `scratchDatabase` or `scratchTables`.',
    declaredBy: '`ignore`',
  },
  'short-races-unfinished': {
    meaning: 'The budget of a binding without a spec ended before every kind of pair had run.',
    next: 'Raise --steps, or list fewer actions and arguments.',
  },
  'unvisited-states': {
    meaning:
      'The calls of a binding without a spec reach states in which some of their races did not run.',
    next: 'Raise --steps, or let `start` begin near the limits of the code.',
    strictSince: '0.4',
    formerId: 'short-races-unfinished',
  },
  'unchecked-final-state': {
    meaning: 'The state after some schedules could not be compared with the model.',
    next: 'Let `observe` read the store without waiting for calls, or raise the bounds of the model.',
  },
  'variable-unchecked-after-fault': {
    meaning: 'A variable that the code changes outside its store calls was skipped after faults.',
    next: 'Set `overlap.faults` in the binding to compare it.',
  },
} as const satisfies GapKindTable;
