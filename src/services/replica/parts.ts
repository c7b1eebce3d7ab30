/** The parts of one replica, each with what it needs of the node around it and of the replica itself. */
import type { State } from '../../protocol/membership/state.ts';
import type { Command } from '../../protocol/replication/commandLog.ts';
import { actions } from './actions.ts';
import type { Act } from './actions.ts';
import { Calls } from './calls.ts';
import type { CallsOptions } from './calls.ts';
import { CatchUp } from './copying/catchUp.ts';
import { ItemsSource } from './copying/itemsSource.ts';
import type { Beside } from './copying/itemsSource.ts';
import { copyRecord, entryOf, keptRecord } from './groupRecords.ts';
import type { GroupRecord } from './groupRecords.ts';
import type { ReplicaOptions } from './replicaOptions.ts';
import type { Tokens } from './tokens.ts';
import { Floor } from './truncationFloor.ts';
import type { FloorOptions } from './truncationFloor.ts';

/** The calls of clients. */
export const callsOf = (
  { items, nowMs, image, inherited, limits }: ReplicaOptions,
  own: Pick<CallsOptions, 'state' | 'isOut' | 'act'>,
): Calls => new Calls({ ...own, items, nowMs, tokens: image?.tokens ?? [], inherited, limits });

/** What other nodes copy of its items, in turns with those of the other groups here. */
export function itemsSourceOf(
  { nowMs, items, sendTo, copies, unreadable }: ReplicaOptions,
  beside: () => Beside,
): ItemsSource {
  return new ItemsSource({
    nowMs,
    beside,
    sendTo,
    snapshot: () => items.snapshot(),
    turns: copies.served,
    failed: unreadable,
  });
}

/** How it comes by what it lacks of the log, and of the items. */
export const catchUpOf = (
  o: ReplicaOptions,
  own: {
    readonly state: () => State;
    readonly act: Act;
    readonly tokens: Tokens;
    readonly copied: readonly Command[];
    readonly persist: (records: readonly GroupRecord[]) => void;
  },
): CatchUp =>
  new CatchUp({
    state: own.state,
    nowMs: o.nowMs,
    sendTo: o.sendTo,
    copied: own.copied,
    keep: (at, entries) => own.persist([copyRecord(at, entries)]),
    takeUp: (slot, from, tokens) => {
      own.tokens.know(tokens);
      own.act('Copy', actions.Copy, { start: slot, entries: [], from });
    },
    items: o.takesItems ? o.items : undefined,
    turns: o.copies.made,
  });

/** What it needs of its log no more: how it stands, and where that is written down. */
export function floorOf(
  o: ReplicaOptions,
  { act, ...own }: Pick<FloorOptions, 'state' | 'leader' | 'held'> & { readonly act: Act },
): Floor {
  const { number, nowMs, send, items, archived, log, trace, image, limits } = o;
  return new Floor({
    ...own,
    nowMs,
    send,
    archived,
    limits,
    applied: () => items.kept,
    write: (kept, base) => log.append(entryOf(number, keptRecord(kept, base))),
    truncate: (through) => act('Truncate', actions.Truncate, { through }),
    keeps: (kept) => trace?.('Keep', { kept }, own.state(), own.state(), []),
    kept: image?.kept ?? 0,
  });
}
