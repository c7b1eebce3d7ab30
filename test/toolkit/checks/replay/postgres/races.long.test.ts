/** The rest of the table of anomalies, of which races.slow.test.ts tests the boundary. */
import { afterAll, beforeAll, describe } from 'vitest';
import { scratchDatabase, type ScratchDatabase } from '../../../../../conformance/postgres.ts';
import { hasPostgres, needsPostgres } from '../../../../../bench/postgres/server.ts';
import { cellsSchema, useServer } from './fixtures.ts';
import { testAnomalies } from './anomalies.ts';

const server = useServer(afterAll);
let database: ScratchDatabase;
beforeAll(() => {
  if (hasPostgres) database = scratchDatabase({ url: server().url, schema: cellsSchema });
});

describe.skipIf(!hasPostgres)(`isolation levels ${needsPostgres}`, () =>
  testAnomalies(() => database, 'other levels'),
);
