/**
 * Which nodes of a healed cluster have a reason to time out. An election resets most of what a
 * leader knows, so one that no real follower would start hides nearly every bug that loses progress.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ClusterRun } from './clusterRun.ts';
import { compareLogs, compareTerms, configurationOf, currentConfiguration } from './membership.ts';
import { isVoter, leaderAmong, showsTerm, type Configuration } from './membership.ts';
import type { Link } from './network.ts';
import { hasQuorum } from './outages.ts';
import type { View } from './rules.ts';

export class Suspicion {
  /** If no view has shown a leader, the node that served a write stands for it while its term lasts. */
  #server: { readonly node: string; readonly view: View } | undefined;
  readonly #heardAt = new Map<Link, number>();
  readonly #run: ClusterRun;

  constructor(run: ClusterRun) {
    this.#run = run;
  }

  /** The current configuration, according to the nodes that are up. */
  get configuration(): Configuration {
    return currentConfiguration(this.#run.views, this.#run.setup.network.up);
  }

  /** A leader that is up and a voter, and whose term a quorum has not left. */
  get leader(): string | undefined {
    const { views, setup, hasShownLeader } = this.#run;
    const { up } = setup.network;
    const { configuration } = this;
    const server = this.#server;
    const leader = hasShownLeader ? leaderAmong(up, views) : server?.node;
    if (leader === undefined || !up.includes(leader) || !isVoter(leader, configuration))
      return undefined;
    const view = hasShownLeader ? views.get(leader)! : server!.view;
    const follows = (node: string): boolean =>
      up.includes(node) && compareTerms(views.get(node)!, view) <= 0;
    return follows(leader) && hasQuorum(configuration, follows) ? leader : undefined;
  }

  noteServer(node: string): void {
    const view = this.#run.views.get(node)!;
    if (showsTerm(view)) this.#server = { node, view };
  }

  noteDelivery(link: Link, round: number): void {
    this.#heardAt.set(link, round);
  }

  /**
   * The members that have not heard the leader since that round, and the leader if it has not heard a
   * quorum. A node that is no member is left out: it would disrupt the others until it is shut down.
   */
  suspectsOf(leader: string, since: number): string[] {
    const { views, setup } = this.#run;
    const { configuration } = this;
    const hears = (to: string, from: string): boolean =>
      to === from || (this.#heardAt.get(setup.network.link(from, to)) ?? 0) >= since;
    const isContent = (node: string): boolean =>
      node === leader
        ? hasQuorum(configuration, (peer) => hears(leader, peer))
        : hears(node, leader) && compareTerms(views.get(node)!, views.get(leader)!) <= 0;
    return setup.network.up.filter(
      (node) => configuration.members.includes(node) && !isContent(node),
    );
  }

  /** The nodes that are up and show a configuration, each with its `own`. */
  get #holders(): { node: string; own: Configuration; view: View }[] {
    const { views, setup } = this.#run;
    return setup.network.up.flatMap((node) => {
      const own = configurationOf(views.get(node)!, [...views.keys()]);
      return own === undefined ? [] : [{ node, own, view: views.get(node)! }];
    });
  }

  /** The members that reject the leader because of their higher term, but cannot replace it. */
  get stranded(): string[] {
    const { leader, configuration } = this;
    if (leader === undefined) return [];
    return this.#holders
      .filter(({ view }) => compareTerms(view, this.#run.views.get(leader)!) > 0)
      .filter(({ node, own }) => !isDeepStrictEqual(own, configuration) || !isVoter(node, own))
      .flatMap(({ node }) => (configuration.members.includes(node) ? [node] : []));
  }

  /**
   * Describes a state in which correct libraries wait for an operator, because a change of membership
   * has reached only some nodes. Undefined if the cluster is in none.
   */
  get excuse(): string | undefined {
    const { leader, configuration } = this;
    const holders = this.#holders;
    if (this.stranded.length > 0)
      return "a member's term was above the leader's, and its configuration kept it from an election";
    if (leader !== undefined) return undefined;
    const isInStep = (node: string): boolean =>
      holders.some((each) => each.node === node && isDeepStrictEqual(each.own, configuration));
    const isVoteWithheld = holders.some(
      ({ node, own, view }) =>
        !isVoter(node, own) &&
        holders.some((other) => isVoter(node, other.own) && compareLogs(view, other.view) > 0),
    );
    // A quorum that agrees on the configuration needs no other vote.
    if (isVoteWithheld && !hasQuorum(configuration, isInStep))
      return 'candidates needed the vote of a node that had a later log, and no longer campaigned';
    const isSplit = holders.some(({ node }) => isVoter(node, configuration) && !isInStep(node));
    return this.#run.setup.network.down.length > 0 && isSplit
      ? 'voters with different configurations elected no leader while a node was down'
      : undefined;
  }
}
