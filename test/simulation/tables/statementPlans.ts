/** Plans the requests of the PartiQL operations. */
import type { Flags, Generator, Key } from './generator.ts';
import { itemsOf, itemText, jsonItemText } from './items.ts';
import type { Json } from './items.ts';
import { consistencyOf, costsOf, ensure, outcomeOfReason, unlessError } from './plan.ts';
import type { Outcome, Plan, Planner } from './plan.ts';
import { pageOutcome, readOutcomes, responseItems } from './readPlans.ts';
import { statementFields } from './syntax.ts';
import type { Consistency, Get, Query, Write } from './tableModel.ts';
import { appliedOutcomes, tokenField, wantsOldOnFailure } from './writePlans.ts';

const writeKinds = ['put', 'update', 'update', 'delete'] as const;

function selectItem(generator: Generator, key: Key, consistency: Consistency): Get {
  const attributes = generator.maybe(0.3, () => generator.projection());
  const filter = generator.maybe(0.3, () => generator.condition());
  return { kind: 'get', ...key, consistency, attributes, filter };
}

function selectRange(generator: Generator, flags: Flags): Query {
  const { random } = generator;
  const { k, consistency, attributes, filter } = selectItem(
    generator,
    generator.key(),
    consistencyOf(flags),
  );
  const range = generator.maybe(0.5, () => generator.range('s'));
  // A page that ends at the bound of its range has no continuation, which the model omits.
  const limit = generator.maybe(range ? 0 : 0.5, () => random.between(1, 3));
  const common = { k, consistency, attributes, filter, isStatement: true };
  return { kind: 'query', ...common, range, limit, isReverse: random.chance(0.5) };
}

function writeStatement(generator: Generator, key: Key, flags: Flags): Write {
  const write = generator.write(generator.random.pick(writeKinds), key, 'statement');
  const images = {
    put: [],
    check: [],
    delete: ['ALL_OLD'],
    update: ['ALL_OLD', 'ALL_NEW', 'UPDATED_OLD', 'UPDATED_NEW'],
  }[write.kind];
  const returnValues = generator.random.pick([undefined, ...images]);
  return { ...write, returnValues, returnsOldOnFailure: wantsOldOnFailure(flags) };
}

function executeStatement(generator: Generator): Plan {
  const flags = generator.flags('ExecuteStatement');
  if (generator.random.chance(0.5)) {
    const query = selectRange(generator, flags);
    return {
      request: { ...statementFields(query), ...(query.limit && { Limit: query.limit }), ...flags },
      calls: [query],
      outcomesOf: unlessError([query], (json) => [pageOutcome(query, flags, json)]),
    };
  }
  const write = writeStatement(generator, generator.key(), flags);
  return {
    request: { ...statementFields(write), ...flags },
    calls: [write],
    outcomesOf: unlessError([write], (json) =>
      appliedOutcomes([write], { flags, json, text: itemText(itemsOf(json)[0]) }),
    ),
  };
}

function batchExecuteStatement(generator: Generator): Plan {
  const flags = generator.flags('BatchExecuteStatement');
  const isReadBatch = generator.random.chance(0.5);
  const statements = generator.keys().map((key) => {
    const ownFlags = generator.flags('BatchExecuteStatement.Statements');
    const call = isReadBatch
      ? selectItem(generator, key, consistencyOf(ownFlags))
      : writeStatement(generator, key, ownFlags);
    return { call, fields: { ...statementFields(call), ...ownFlags } };
  });
  const calls = statements.map(({ call }) => call);
  const onSuccess = (json: Json): readonly Outcome[] => {
    const responses = json['Responses'] as Json[];
    ensure(responses.length === calls.length, 'a statement has no response');
    const successes = responses.filter((response) => !('Error' in response));
    const costs = costsOf(flags, json, successes.length);
    return responses.map((response) =>
      'Error' in response
        ? outcomeOfReason(response['Error'])
        : { text: jsonItemText(response['Item']), cost: costs[successes.indexOf(response)] },
    );
  };
  const request = { Statements: statements.map(({ fields }) => fields), ...flags };
  return { request, calls, outcomesOf: unlessError(calls, onSuccess) };
}

function executeTransaction(generator: Generator): Plan {
  const { random } = generator;
  const flags = generator.flags('ExecuteTransaction');
  if (random.chance(0.3)) {
    const calls = generator.keys().map((key) => selectItem(generator, key, 'transactional'));
    const outcomesOf = unlessError(calls, (json) =>
      readOutcomes(calls, { flags, json, items: responseItems(json) }),
    );
    const TransactStatements = calls.map(statementFields);
    return { request: { TransactStatements, ...flags }, calls, outcomesOf };
  }
  const statements = generator.keys().map((key) => {
    const ownFlags = generator.flags('ExecuteTransaction.TransactStatements');
    const write: Write = {
      ...generator.write(
        random.pick([...writeKinds, 'delete', 'check'] as const),
        key,
        'statement',
      ),
      isTransactional: true,
      returnsOldOnFailure: wantsOldOnFailure(ownFlags),
    };
    return { write, fields: { ...statementFields(write), ...ownFlags } };
  });
  const calls = statements.map(({ write }) => write);
  const TransactStatements = statements.map(({ fields }) => fields);
  return {
    request: { TransactStatements, ...tokenField(generator), ...flags },
    calls,
    outcomesOf: unlessError(calls, (json) => appliedOutcomes(calls, { flags, json })),
  };
}

export const statementPlanners: Readonly<Record<string, Planner>> = {
  ExecuteStatement: executeStatement,
  BatchExecuteStatement: batchExecuteStatement,
  ExecuteTransaction: executeTransaction,
};
