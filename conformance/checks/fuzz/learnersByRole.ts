/**
 * Supports Raft-like views in which only a node's own `role` says that it does not vote. The rules and
 * the judge of progress would otherwise count it toward every quorum.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { Nodes, Reply } from './protocol.ts';
import type { View } from './rules.ts';

const hasLearnerRole = ({ role }: View): boolean =>
  typeof role === 'string' && /^(learner|non[-_ ]?voter|observer)$/i.test(role);

const learnersAdvice =
  'Return `learners` from `view`: the names of the nodes that do not vote, or [] if all do.';

/** Returns nodes whose views list as `learners` those that start as such, or else the given nodes. */
export function withLearnersByRole(nodes: Nodes, firstViews: ReadonlyMap<string, View>): Nodes {
  const views = [...firstViews.values()];
  const learners = [...firstViews].filter(([, view]) => hasLearnerRole(view)).map(([node]) => node);
  if (learners.length === 0 || learners.length === views.length) return nodes;
  if (views.some((view) => 'voters' in view || 'learners' in view || !('term' in view)))
    return nodes;
  const completed = (node: string, reply: Reply): Reply => {
    const { view } = Object(reply) as Reply;
    if (!isObject(view)) return reply;
    if (learners.includes(node) && !hasLearnerRole(view))
      throw new UsageError(
        'bad-view',
        `node ${node} started as a learner and now has another role, so the views do not tell who votes`,
        'Show the configuration of each node in the fields `voters` and `learners`.',
      );
    return { ...reply, view: { ...view, learners } };
  };
  const text = `only their roles suggest that these nodes do not vote: ${learners.join(', ')}`;
  return {
    description: nodes.description,
    async request(request) {
      const reply = await nodes.request(request);
      return request.op === 'reset' ? reply : completed(request.node, reply);
    },
    gaps: () => [
      ...(nodes.gaps?.() ?? []),
      gap('incomplete-view', text, { name: 'learners', next: learnersAdvice }),
    ],
    close: () => nodes.close(),
  };
}
