/** RecordedMembership.tla for `bisim validate`: which of its variables the recordings of a region tell. */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { defineRecordedSpec } from 'bisim';
import { lowerGroups } from './lowerGroups.ts';
import { lower } from './membershipTrace/lower.ts';

/** Specs lie beside the sources, not beside what is built. */
const root = dirname(createRequire(import.meta.url).resolve('bisim/package.json'));
const folder = join(root, 'src/recorded/membershipTrace');

export const recorded = defineRecordedSpec({
  records: true,
  name: 'membershipTrace',
  spec: join(folder, 'RecordedMembership.tla'),
  model: join(folder, 'RecordedMembership.cfg'),
  libraries: [join(root, 'specs/membership'), join(root, 'specs/library')],
  hidden: ['msgs', 'made', 'lin', 'alive', 'crashes', 'votes', 'kept', 'grants', 'held', 'waits'],
  optional: ['Advance'],
  lower: lowerGroups('as-membership', lower),
});
