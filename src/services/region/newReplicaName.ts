/** Names a new replica. This is apart from replicaNames.ts so that pure code can import that module. */
import { randomBytes } from '../../platform/random.ts';

const suffixRandomBytes = 6;

export function newReplicaName(node: string): string {
  return `${node}-${randomBytes(suffixRandomBytes).toString('hex')}`;
}
