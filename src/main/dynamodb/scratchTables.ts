/**
 * Gives the code under test DynamoDB tables in memory, whose requests are the steps of a schedule.
 *
 * @module bisim/dynamodb
 */
import { requireOwnProcess, storeError } from 'bisim/internal/guard';
import { hostOf, type StoreHost } from 'bisim/store';
import type { Reply, ScratchApi } from '../../api/scratch/scratchApi.ts';
import { importBundle } from '../bundle.ts';
import { behaviours, omittedBehaviours, type Settings } from './behaviours.ts';
import { guardInstance, interceptClients, sessions } from './interception.ts';
import type { ScratchTables, ScratchTablesOptions } from './options.ts';
import { fromPlainItem } from './plainValues.ts';
import { createClient } from './sdkClients.ts';
import { errorTextOf, Session } from './session.ts';

export type * from './options.ts';

const neverTried = [
  'expiry by TTL',
  'throttling of a whole request',
  'reads that miss other writes than the last three',
  'clock skew and varying latency',
  'other calls in the middle of a batch, query or scan',
  'rare retries and combinations (see bisim explain store-choices-off)',
];

/**
 * Declares tables for the instances of a deterministic binding. The binding must be given by its path:
 * this throws if a test imports it.
 */
export function scratchTables(options: ScratchTablesOptions): ScratchTables {
  requireOwnProcess('scratchTables');
  const settings = toSettings(options);
  let opened: Promise<ScratchApi> | undefined;
  const store = { close: async (): Promise<void> => void (opened = undefined) };
  interceptClients();
  return {
    async client(runtime, { maxAttempts, ...others } = {}) {
      const host = hostOf(runtime, 'client');
      guardInstance(host);
      const isValid =
        maxAttempts === undefined || (Number.isInteger(maxAttempts) && maxAttempts > 0);
      if (!isValid || Object.keys(others).length > 0)
        throw storeError(
          'the only option of `tables.client` is `maxAttempts`, a positive integer',
          'For other options, create a client yourself. It uses the same tables.',
        );
      const api = await host.open(store, () => (opened ??= createTables(settings)));
      const session = sessions.get(host) ?? attachSession(host, api, settings);
      if (session.api !== api)
        throw storeError(
          'one instance uses two results of scratchTables',
          'Declare all tables in one call.',
        );
      return Object.assign(createClient(maxAttempts), {
        dump: async () => (await session.dump()).state,
      });
    },
  };
}

function attachSession(host: StoreHost, api: ScratchApi, settings: Settings): Session {
  const { ignore, without } = settings;
  const session = new Session(host, api, settings);
  sessions.set(host, session);
  host.attach(session);
  if (ignore.length > 0)
    host.noteGap({ id: 'ignored-data', text: `not compared: ${ignore.join(', ')}` });
  const untried = `not simulated: ${[...without, ...neverTried].join('; ')}`;
  host.noteGap({
    id: 'store-choices-off',
    text: untried,
    accepted: 'a limit of Bisim, or listed in `without`',
  });
  return session;
}

const isListOf = (type: 'object' | 'string', list: unknown): boolean =>
  Array.isArray(list) && list.every((each) => each !== null && typeof each === type);

function toSettings(options: ScratchTablesOptions): Settings {
  const {
    tables,
    items = {},
    ignore = [],
    without = [],
    mustSurvive = [],
    requestMs,
    allowOwnWriteConflicts = false,
    ...others
  } = Object(options) as ScratchTablesOptions;
  const check = (isValid: boolean, problem: string, next: string): void => {
    if (!isValid) throw storeError(`scratchTables ${problem}`, next);
  };
  check(
    isListOf('object', tables) && tables.length > 0,
    'needs a list of `tables`',
    'Write { tables: [{ TableName, KeySchema, AttributeDefinitions }] }.',
  );
  const [unknown] = Object.keys(others);
  check(
    unknown === undefined,
    `has no option \`${unknown}\``,
    'Use tables, items, ignore, without, mustSurvive, requestMs and allowOwnWriteConflicts.',
  );
  const names = tables.map(({ TableName }) => TableName);
  check(
    isListOf('object', [items]) &&
      Object.entries(items).every(
        ([name, list]) => names.includes(name) && isListOf('object', list),
      ),
    'has invalid `items`',
    `Give a list of items under the name of its table: ${names.join(', ')}.`,
  );
  const namesTable = (path: string): boolean =>
    names.some((name) => `${path}.`.startsWith(`${name}.`));
  check(
    isListOf('string', ignore) && ignore.every(namesTable),
    'has an invalid `ignore`',
    `Write ['table', 'table.attribute'], with the tables ${names.join(', ')}.`,
  );
  for (const [option, list] of Object.entries({ without, mustSurvive }))
    check(
      isListOf('string', list) && list.every((name) => Object.hasOwn(behaviours, name)),
      `has an invalid \`${option}\``,
      `List some of ${Object.keys(behaviours).join(', ')}.`,
    );
  const inBoth = without.find((name) => mustSurvive.includes(name));
  check(
    inBoth === undefined,
    `has ${inBoth} in both \`without\` and \`mustSurvive\``,
    'Remove it from one of them.',
  );
  check(
    requestMs === undefined || (Number.isSafeInteger(requestMs) && requestMs >= 0),
    'has an invalid `requestMs`',
    'Write a whole number of milliseconds, or 0 for a clock that stands still.',
  );
  check(
    typeof allowOwnWriteConflicts === 'boolean',
    'has an invalid `allowOwnWriteConflicts`',
    'Write true or false.',
  );
  return {
    tables,
    items,
    ignore,
    without: omittedBehaviours(without, mustSurvive),
    mustSurvive,
    requestMs,
    allowOwnWriteConflicts,
  };
}

async function createTables({ tables, items }: Settings): Promise<ScratchApi> {
  const triad = await importBundle('testEndpoint.js', () => import('../testEndpoint.ts'));
  const api = new triad.ScratchApi();
  const check = (reply: Reply, subject: string): void => {
    if (reply.status === 200) return;
    throw storeError(
      `${subject} is invalid: ${errorTextOf(reply)}`,
      'Correct it in scratchTables.',
    );
  };
  // No supported operation reads a stream.
  for (const { StreamSpecification: _, ...table } of tables) {
    const billing = table.ProvisionedThroughput ? {} : { BillingMode: 'PAY_PER_REQUEST' };
    check(await api.createTable({ ...billing, ...table }), `the table ${table.TableName}`);
  }
  for (const [TableName, list] of Object.entries(items)) {
    for (const [i, item] of list.entries()) {
      const input = { TableName, Item: fromPlainItem(item) };
      const reply = await api.answer('PutItem', input, { contents: api.seed, nowMs: 0 });
      check(reply, `item ${i + 1} of ${TableName}`);
    }
  }
  return api;
}
