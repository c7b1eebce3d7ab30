import type { GapKindTable } from './gapKind.ts';

/** The gaps of wrapped stores, scratch databases and bindings without a spec. */
export const lateReplyAdvice =
  'If that callback is a reply, let the method return nothing, and call it in `process.nextTick` with an error or null first.';

export const storeGaps = {
  'wrapped-code': {
    class: 'blocking',
    meaning:
      'The code awaits calls that never pause: inside a wrapped object that only the binding calls or, without a spec, outside all wrapped stores.',
    why: 'A race at such an await would pass.',
    next: "In the binding's `start`, wrap the store in `runtime.interleave`, instead of the code that uses it.",
  },
  'unwrapped-handle': {
    class: 'blocking',
    meaning: 'The code failed, but the cause may be the wrapper of its store.',
    why: 'The failure that was set aside may be a bug in the code.',
    next: 'If no such object leads to the store, write `runtime.interleave(store, { handles: false })` in the binding.',
    details:
      '`runtime.interleave` also wraps callbacks, and the objects that a store returns, such as ' +
      'connections. A wrapper is not identical to its object and cannot be cloned, which can ' +
      'break correct code.',
  },
  'weak-fake': {
    class: 'blocking',
    meaning: 'A schedule failed, but the real store may isolate a callback better than its fake.',
    why: 'The failure that was set aside may be a race in the code.',
    next: 'If the store isolates and rolls back as the real one does, write `runtime.interleave(store, { callbacks: true })` in the binding, to see this as a failure with its schedule. If only the real one does, write `callbacks: false`.',
    details:
      'Without the option `callbacks`, this gap replaces a failure ' +
      'that follows a fault inside a callback, or a plain store call during a callback that ' +
      'excludes other callbacks, as a mutex does. To learn whether it does, Bisim repeats the ' +
      'failing schedule and calls the method once more, with an empty callback.',
  },
  'unscheduled-step': {
    class: 'fact',
    meaning: 'The code took a step on its store that was not paused, or not made to fail.',
    why: 'A race at that step, or code that mishandles its failure, would pass.',
    next: 'In the binding, wrap a store that has a plain async method for each step. Otherwise, accept this gap in `gaps.accept` of bisim.config.ts.',
    details:
      'Such steps are: the calls in a callback that runs as one step, or that lies inside an ' +
      'options object; a cursor that is read with `for await`; a store call that ends after ' +
      'its action has returned, or whose callback is not known to be an error-first reply; ' +
      'and a commit in the middle of a query or a procedure.',
  },
  'impossible-fault': {
    class: 'blocking',
    meaning:
      'The binding asks for faults, but no store call can fail, or one whose callback seems to be a reply cannot.',
    why: 'Code that mishandles the failure of its store would pass.',
    next: 'Wrap a store in `runtime.interleave` whose methods return promises or take error-first callbacks. If nothing can fail, remove `faults` from `overlap`.',
  },
  'single-connection': {
    class: 'blocking',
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
  'unguarded-connection': {
    class: 'blocking',
    meaning:
      'A child process, a thread, a native add-on or background work may have used another database.',
    why: 'Such statements are not checked for races, and may change real data.',
    next: 'Send its statements through the pool from `database.pool`. If it changes no data that matters, accept this gap in `gaps.accept` of bisim.config.ts.',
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
    meaning: 'Ids, random values, timestamps or an arbitrary order differed from a sequential run.',
    why: 'A race that changes only such a value would pass.',
    next: 'If such a value matters, return or observe what it refers to instead.',
    declaredBy: 'a binding without `spec`',
  },
  'excused-difference': {
    class: 'blocking',
    meaning:
      'A schedule matched a sequential run only with a list in another order, or with ids that are no mere renaming.',
    why: 'If the order matters, as in a queue, or the ids name one kind of thing, this is a race.',
    next: 'If the equal ids name one kind of thing, correct the race. Otherwise, observe the rows of each kind as a Set of their own, or accept this gap in `gaps.accept` of bisim.config.ts.',
    details:
      'The order of a table, a Map or a Set is never compared. Neither is that of a query ' +
      'without ORDER BY, or one that differs between two sequential runs of the same calls. ' +
      'Equal ids are this gap in a field that holds equal numbers in sequential runs too, and ' +
      'at two places such as `users.ann.id` and `users.bob.id`. Elsewhere they are a violation. ' +
      'It is also reported if two fields that one sequence serves share an id, if a reference ' +
      'names another row, and if a number that only rises in sequential runs is lower.',
  },
  'unobserved-store': {
    class: 'blocking',
    meaning: 'A binding without a spec wraps a store, but has no `observe` that reads it.',
    why: 'A race that corrupts data which no listed call returns would pass.',
    next: "Add `observe` to the binding, and return the store's contents from it, with effects such as sent messages.",
    details:
      'Leave a cache out of `observe`: it needs only an action that reads through it. If the cache is the only such store, write `observe: () => ({})`.',
  },
  'ignored-data': {
    class: 'scope',
    meaning: 'Tables or columns of a scratch database were left out of the compared state.',
    why: 'A race that corrupts only this data would pass.',
    next: 'Remove them from `ignore` of `scratchDatabase` or `scratchTables`.',
    declaredBy: '`ignore`',
  },
} as const satisfies GapKindTable;
