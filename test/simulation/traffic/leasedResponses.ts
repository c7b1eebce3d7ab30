/**
 * Checks that only a serving leader reveals its group's state. A response without a lease is stale
 * only if another leader has overwritten that very key, so histories seldom show one.
 */
import { serving } from '../../../src/protocol/replication/operators.ts';
import { actions } from '../../../src/services/replica/actions.ts';
import type { Request } from '../../../src/services/requests/requestCodec.ts';
import type { Machine } from '../machine.ts';
import type { ResponseCheck } from './responses.ts';

/** Call this just before the node reads the request, which is when it decides to serve a read. */
export function checkReadIsLeased(
  machine: Machine,
  { group, op }: Request,
): ResponseCheck | undefined {
  const isStrongRead = op.kind === 'get' || ('isEventual' in op && !op.isEventual);
  if (!isStrongRead || machine.replica(group)?.serving !== false) return undefined;
  return ({ status }) =>
    status === 'ok'
      ? `${machine.id} answers a consistent '${op.kind}' of group ${group} while it is not serving`
      : undefined;
}

/**
 * A failed condition, or transaction steps that write nothing, have no entry whose commit would
 * prove that the leader is current. Returns a function that removes the hook.
 */
export function watchUnloggedReplies(report: (violation: string) => void): () => void {
  const { Reply } = actions;
  const checkedReply: typeof Reply = (state, args) => {
    const step = Reply(state, args);
    const isUnlogged = step?.outputs.some(
      (output) => output.kind === 'reply' && output.status === 'failed',
    );
    if (isUnlogged === true && !serving(state, args.nowMs))
      report(`${state.group.id} answers ${args.call} from its own state while it is not serving`);
    return step;
  };
  Object.assign(actions, { Reply: checkedReply });
  return () => void Object.assign(actions, { Reply });
}
