/**
 * The state of one group's failure detectors: a leader, its followers, the links that are cut and
 * the messages in flight. The auxiliary variable `steady` records which peers have heard the leader
 * without interruption since a follower asked them. It is derived from the followers' timers.
 */
import type {
  Follower,
  LeaderState,
  Message,
  Setup,
} from '../../../src/protocol/failureDetector.ts';

export type ByName<T> = Readonly<Record<string, T>>;
export type Link = readonly [from: string, to: string];

export interface Bounds {
  readonly leader: string;
  readonly followers: readonly string[];
  readonly setups: ByName<Setup>;
  readonly badLinks: readonly Link[];
  readonly crashMax: number;
}
export interface World {
  readonly bounds: Bounds;
  readonly alive: boolean;
  readonly leader: LeaderState;
  readonly followers: ByName<Follower>;
  readonly messages: readonly Message[];
  readonly cut: readonly Link[];
  readonly steady: ByName<readonly string[]>;
}

export const isLink =
  ([from, to]: Link) =>
  ([a, b]: Link): boolean =>
    a === from && b === to;

export const linkOf = (bounds: Bounds, message: Message): Link => [
  message.type === 'Heartbeat' ? bounds.leader : message.from,
  message.to,
];

export function lookUp<T>(map: ByName<T>, r: string): T {
  const found = map[r];
  if (found === undefined) throw new Error(`unknown replica ${r}`);
  return found;
}

const messageKey = (message: Message): string => JSON.stringify(Object.entries(message).sort());

/** Adds messages to the network, except for duplicates and messages whose link is cut. */
export function withSent(world: World, sent: readonly Message[]): World {
  const { bounds, cut } = world;
  const deliverable = sent.filter((message) => !cut.some(isLink(linkOf(bounds, message))));
  const inFlight = new Set(world.messages.map(messageKey));
  return {
    ...world,
    messages: [...world.messages, ...deliverable.filter((m) => !inFlight.has(messageKey(m)))],
  };
}

export const withoutMessage = (world: World, message: Message): World => ({
  ...world,
  messages: world.messages.filter((other) => other !== message),
});
