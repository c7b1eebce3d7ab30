import type { GapKindTable } from './gapKind.ts';

/** The gaps of wrapped stores, scratch databases and bindings without a spec. */
export const storeGaps = {
  'wrapped-code': {
    class: 'fact',
    meaning: 'Only the binding calls a wrapped object, whose methods await calls that never pause.',
    why: 'A race inside that method would pass.',
    next: "In the binding's `start`, wrap the store in `runtime.interleave`, instead of the code that uses it.",
  },
  'unwrapped-handle': {
    class: 'fact',
    meaning: 'The code passed only when some objects from its store were not wrapped.',
    why: 'Calls on those objects were neither paused nor made to fail, so a race there would pass.',
    next: 'If no such object leads to the store, write `runtime.interleave(store, { handles: false })` in the binding.',
    details:
      '`runtime.interleave` also wraps the objects that a store returns, such as connections. A ' +
      'wrapper is not identical to its object and cannot be cloned, which can break correct ' +
      'code.',
  },
  'unscheduled-callback': {
    class: 'fact',
    meaning: 'Races and faults inside a callback or a cursor of a store were not all checked.',
    why: 'A race or a partial write inside it would pass.',
    next: 'If the store isolates and rolls back as the real one does, write `runtime.interleave(store, { callbacks: true })` in the binding. Otherwise, accept this gap in `gaps.accept` of bisim.config.ts.',
    details:
      'Without `callbacks: true`, this gap replaces a failure that follows a fault inside a ' +
      'callback, or a plain store call during a callback that excludes other callbacks, as a ' +
      'mutex does. To learn whether a callback excludes others, Bisim repeats the failing ' +
      'schedule and calls the method once more, with an empty callback. The gap is also ' +
      'reported if callbacks run as one step. It always remains for a method of an external ' +
      'handle that is not `async`, a callback inside an options object, and a cursor that is ' +
      'read with `for await`.',
  },
  'single-connection': {
    class: 'fact',
    meaning: 'PGlite ran one transaction at a time, so no anomaly between two of them could occur.',
    why: 'A lost update, write skew or deadlock between open transactions would pass.',
    next: "Name a PostgreSQL server in the binding: pass `url: process.env['POSTGRES_URL']` to `scratchDatabase`, and set that variable.",
    details:
      'PGlite also produces no serialization failure, and no race between a single statement ' +
      'and its commit.',
  },
  'store-choices-off': {
    class: 'fact',
    meaning: 'Some behaviours of the real DynamoDB were not simulated.',
    why: 'Code that mishandles one of them would pass.',
    next: 'In the binding, take the client from `scratchTables` of `bisim/dynamodb`, instead of wrapping it in `runtime.interleave`.',
    details:
      'With `scratchTables` the gap is accepted, and lists the behaviours in `without` and the ' +
      'limits of the simulation. The rare cases among those are: a retry that finds its ' +
      'transaction still in progress; a late attempt of a request that failed, or one that two ' +
      'writes overtake; more than one other order of a batch, or more than ten rounds of ' +
      'unprocessed items; and late requests, batch orders, repeated rounds and short pages ' +
      'under `Limit` after a race or a fault. Two behaviours at once, and a stale read while ' +
      'calls overlap, are tried only as far as the steps allow.',
  },
  'unscheduled-commit': {
    class: 'fact',
    meaning: 'A procedure or a query commits before its end, and no other call ran at that commit.',
    why: 'A race just before or after that commit would pass.',
    next: 'In the code, send each transaction as a query of its own. Otherwise, accept this gap in `gaps.accept` of bisim.config.ts.',
  },
  'unsplit-statements': {
    class: 'fact',
    meaning:
      'A PostgreSQL statement was interrupted only at a lock, or by one call before its commit.',
    why: 'A race that needs two statements to be half done at once would pass.',
    next: 'To race the parts of a query, send them as separate queries between BEGIN and COMMIT.',
    details:
      'The gap is always accepted. A statement outside a transaction commits by itself, and ' +
      'only one other call can run before that commit. None can if the query has waited for a ' +
      'lock, uses the option `rows`, or writes only by reading a view.',
  },
  'kept-role': {
    class: 'fact',
    meaning: 'The schema changes a role that may be in real use, so the role was left as it is.',
    why: 'The code may have run with other rights or settings than the schema gives it.',
    next: 'If an earlier run has left the role behind, remove it once with DROP ROLE. Otherwise, accept this gap in `gaps.accept` of bisim.config.ts.',
    details:
      "Bisim records in a role's comment that `schema` created it. If a role with a predefined " +
      'role, an attribute such as `CREATEDB` or a login as a member has no comment, and ' +
      '`schema` would create it with the same powers, Bisim skips the statements that drop, ' +
      'create or alter it.',
  },
  'unguarded-child': {
    class: 'fact',
    meaning:
      "The code used a thread or a process that a test's own imports or hooks had started, or a `Worker` that they had imported. Or a binding that was given as a value started one before `database.pool`.",
    why: 'It may have the real environment, and so may have changed a real database.',
    next: 'Give the binding by its path instead of importing it. Bisim then guards its imports too.',
  },
  'unguarded-connection': {
    class: 'fact',
    meaning: 'A child process, a native add-on or background work may have used another database.',
    why: 'Such statements are not checked for races, and may change real data.',
    next: 'Send its statements through the pool from `database.pool`. If it uses no other database, accept this gap in `gaps.accept` of bisim.config.ts.',
  },
  'unscheduled-waiters': {
    class: 'fact',
    meaning: 'Two statements waited for locks at once. The rest of such a schedule was not varied.',
    why: 'A race of three calls that depends on which one gets the lock would pass.',
    next: 'Only the server can order them, so accept this gap in `gaps.accept` of bisim.config.ts. Races of two calls are not affected.',
  },
  'unawaited-store-call': {
    class: 'fact',
    meaning: 'An action returned before one of its store calls, which was never made to fail.',
    why: 'That store call was never made to fail, so a silently lost write would pass.',
    next: 'Await the store call in the code. If it is meant to run in the background, make it an action of its own.',
  },
  'no-spec': {
    class: 'scope',
    meaning: 'A binding has no spec, so the code was compared only with its own sequential runs.',
    why: 'A bug that also occurs when calls run one at a time would pass.',
    next: 'Add a spec, to check that each call is also right when it runs alone.',
    declaredBy: 'a binding without `spec`',
  },
  'generated-values': {
    class: 'scope',
    meaning: 'Ids, random values, timestamps or the order of rows differed from a sequential run.',
    why: 'A race that changes only such a value would pass.',
    next: 'If such a value matters, return or observe what it refers to instead.',
    declaredBy: 'a binding without `spec`',
  },
  'unobserved-store': {
    class: 'fact',
    meaning: 'A binding without a spec wraps a store, but has no `observe` that reads it.',
    why: 'A race that corrupts data which no listed call returns would pass.',
    next: "Add `observe` to the binding, and return the store's contents from it, with effects such as sent messages.",
    details: 'Leave a cache out of `observe`. It needs only an action that reads through it.',
  },
  'pending-timer': {
    class: 'fact',
    meaning: 'A call of a binding without a spec set a timer, and no action let it fire.',
    why: "A race with the timer's work would pass.",
    next: 'Add an action to the binding that calls `runtime.advance(ms)`, with the `runtime` that `start` receives. If the timer does no work, clear it in the code.',
  },
  'ignored-data': {
    class: 'scope',
    meaning: 'Tables or columns of a scratch database were left out of the compared state.',
    why: 'A race that corrupts only this data would pass.',
    next: 'Remove them from `ignore` of `scratchDatabase` or `scratchTables`.',
    declaredBy: '`ignore`',
  },
} as const satisfies GapKindTable;
