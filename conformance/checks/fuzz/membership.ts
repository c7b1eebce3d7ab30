/** Reads from the nodes' views who leads, and who belongs to the cluster. */
import type { View } from './rules.ts';

type Views = ReadonlyMap<string, View>;

export interface Configuration {
  /** Includes the witnesses. */
  readonly voters: readonly string[];
  /** The old voters of a joint configuration. */
  readonly outgoingVoters: readonly string[];
  readonly witnesses: readonly string[];
  /** The voters of both kinds, and the learners. */
  readonly members: readonly string[];
}

/** Undefined if the view has no voter. As in the rules, `voters` defaults to all but the learners. */
export function configurationOf(view: View, nodes: readonly string[]): Configuration | undefined {
  const impliesVoters = !('voters' in view) && ('learners' in view || 'witnesses' in view);
  const namesIn = (field: string): string[] =>
    field === 'voters' && impliesVoters
      ? nodes.filter((node) => !namesIn('learners').includes(node))
      : [view[field] ?? []].flat().map(String);
  const named = (...fields: string[]): string[] => {
    const names = fields.flatMap(namesIn);
    return nodes.filter((node) => names.includes(node));
  };
  if (named('voters').length === 0) return undefined;
  const [outgoingVoters, witnesses] = [named('outgoingVoters'), named('witnesses')];
  // A witness of a joint configuration may belong to its old half alone.
  const voters = outgoingVoters.length > 0 ? named('voters') : named('voters', 'witnesses');
  const members = named('voters', 'outgoingVoters', 'witnesses', 'learners');
  return { voters, outgoingVoters, witnesses, members };
}

export const isVoter = (node: string, { voters, outgoingVoters }: Configuration): boolean =>
  voters.includes(node) || outgoingVoters.includes(node);

export function claimsToLead(node: string, { role, leader }: View): boolean {
  if (typeof role === 'string') return role.toLowerCase() === 'leader';
  return leader === true || leader === node;
}

/** A list counts by its length. */
const sizeOf = (value: unknown): number =>
  typeof value === 'number' ? value : Array.isArray(value) ? value.length : 0;

function compareLists(a: readonly unknown[], b: readonly unknown[]): number {
  for (let i = 0; i < Math.max(a.length, b.length); i += 1)
    if (sizeOf(a[i]) !== sizeOf(b[i])) return sizeOf(a[i]) - sizeOf(b[i]);
  return 0;
}

export const showsTerm = (view: View): boolean =>
  ['term', 'token', 'promised', 'ballot'].some((field) => field in view);

/** The node's term or ballot, with the most significant part first. */
export const termOf = ({ term, token, promised, ballot }: View): unknown[] =>
  [term ?? token ?? promised ?? ballot ?? 0].flat();

export const compareTerms = (a: View, b: View): number => compareLists(termOf(a), termOf(b));

const lastIndexOf = ({ base, log }: View): number => sizeOf(base) + sizeOf(log);

export const needsSnapshot = (follower: View, leader: View): boolean =>
  lastIndexOf(follower) < sizeOf(leader['base']);

/** Orders Raft logs as an election does. The term of a snapshot is unknown, so then only lengths count. */
export function compareLogs(a: View, b: View): number {
  const terms = [a, b].map(({ log }) => (Object([log].flat().at(-1)) as View)['term']);
  const byTerm = terms.includes(undefined) ? 0 : sizeOf(terms[0]) - sizeOf(terms[1]);
  return byTerm || lastIndexOf(a) - lastIndexOf(b);
}

/** Of the given nodes that claim to lead, the one with the highest term. */
export function leaderAmong(nodes: readonly string[], views: Views): string | undefined {
  return nodes
    .filter((node) => claimsToLead(node, views.get(node)!))
    .sort((a, b) => compareTerms(views.get(b)!, views.get(a)!))[0];
}

/**
 * The leader's configuration. Without a leader it is that of the node which has got furthest. That
 * need not be the latest, because a configuration that was never committed can be undone.
 */
export function currentConfiguration(views: Views, among?: readonly string[]): Configuration {
  const nodes = [...views.keys()];
  const progressOf = (node: string): unknown[] => {
    const { commit, applied, configIndex } = views.get(node)!;
    return [commit, applied, configIndex];
  };
  const leader = leaderAmong(among ?? nodes, views);
  const furthest = (among ?? nodes).toSorted((a, b) => compareLists(progressOf(b), progressOf(a)));
  for (const node of leader === undefined ? furthest : [leader, ...furthest]) {
    const configuration = configurationOf(views.get(node)!, nodes);
    if (configuration !== undefined) return configuration;
  }
  return { voters: nodes, outgoingVoters: [], witnesses: [], members: nodes };
}
