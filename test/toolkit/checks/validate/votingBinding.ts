/** This file imports no code of the toolkit, because whatever a binding imports is transpiled and hashed. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Binding } from '../../../../conformance/project/binding/binding.ts';

const specs = fileURLToPath(new URL('../../specs/', import.meta.url));

/**
 * Only the fields that validation needs are real. The rest are stubs, because this binding is never
 * replayed.
 */
export const votingBinding: Binding<unknown> = {
  name: 'voting',
  spec: join(specs, 'Voting.tla'),
  model: join(specs, 'MCVoting.cfg'),
  init: () => ({}),
  view: () => ({}),
  actions: { Ask: () => undefined, Answer: () => undefined, Choose: () => undefined },
};
