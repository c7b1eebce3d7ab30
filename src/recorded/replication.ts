/** RecordedReplication.tla for `bisim validate`: which of its variables the recordings of a region tell. */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { defineRecordedSpec } from 'bisim';
import { lowerGroups } from './lowerGroups.ts';
import { lower } from './replicationTrace/lower.ts';

/** Specs lie beside the sources, not beside what is built. */
const root = dirname(createRequire(import.meta.url).resolve('bisim/package.json'));
const folder = join(root, 'src/recorded/replicationTrace');

export const recorded = defineRecordedSpec({
  records: true,
  name: 'replicationTrace',
  spec: join(folder, 'RecordedReplication.tla'),
  model: join(folder, 'RecordedReplication.cfg'),
  libraries: [join(root, 'specs/replication'), join(root, 'specs/library')],
  hidden: [
    'msgs',
    'calls',
    'lin',
    'alive',
    'crashes',
    'missed',
    'unsynced',
    'votes',
    'grants',
    'held',
    'waits',
  ],
  optional: ['Advance'],
  lower: lowerGroups('as-replication', lower),
});
