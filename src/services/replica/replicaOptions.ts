/**
 * The dependencies that a node passes to a replica, and the recovery of the replica's initial
 * state.
 */
import { lead } from '../../protocol/birth.ts';
import { restart } from '../../protocol/membership/recovery.ts';
import { init } from '../../protocol/membership/state.ts';
import type { Configuration, Identity, Output, State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import { CommandLog } from '../../protocol/replication/commandLog.ts';
import type { Command } from '../../protocol/replication/commandLog.ts';
import type { Log } from '../../storage/log/log.ts';
import type { Trace } from '../../world/drive.ts';
import type { Remembered } from './calls.ts';
import type { Elections } from './elections.ts';
import { evenState } from './evenState.ts';
import { inFirstEpoch } from './groupRecords.ts';
import type { GroupImage } from './imageReader.ts';
import { applies } from './items.ts';
import type { Items } from './items.ts';
import type { LeaseRounds } from './leaseShares.ts';
import type { Limits } from './limits.ts';
import type { GroupMessage } from './messageCodec.ts';
import type { Replica } from './replica.ts';
import type { SuspicionTimes } from './suspicion.ts';
import type { Turns } from './copying/turns.ts';

export interface ReplicaOptions {
  /** The group number. */
  readonly number: number;
  readonly identity: Identity;
  /**
   * How much longer than the current lease duration a lease granted before the restart may last.
   */
  readonly longerMs?: number;
  /** The group's initial members. */
  readonly first: Configuration;
  /** The state recovered from the log, or undefined for a replica that has never run. */
  readonly image: GroupImage | undefined;
  /** Whether this process has just created that image: see src/protocol/birth.ts. */
  readonly isNew?: boolean;
  /** The deduplication state inherited in a split. It replaces the image's idempotency tokens. */
  readonly inherited?: Remembered | undefined;
  readonly items: Items;
  /** Whether a future member will become a storage replica. */
  readonly takesItems: boolean;
  readonly times: SuspicionTimes;
  /**
   * Chooses the ballot to campaign with, given the next one. Returns undefined to skip the
   * election.
   */
  readonly standing?: (next: Ballot) => Ballot | undefined;
  /** This and the next two fields are shared by all groups on the node. */
  readonly elections: Elections;
  readonly leases: LeaseRounds;
  readonly copies: Copies;
  /** Called if the items cannot be read for a snapshot. */
  readonly unreadable: (error: unknown) => void;
  readonly nowMs: () => number;
  readonly send: (to: readonly string[], message: GroupMessage) => void;
  readonly sendTo: (node: string, message: GroupMessage) => void;
  readonly nodeOf: (replica: string) => string;
  readonly zoneOf: (replica: string) => string;
  /** Whether another node is reachable from this one. */
  readonly reaches?: ((node: string) => boolean) | undefined;
  /** The node's write-ahead log. An append resolves once the record is durable. */
  readonly log: Pick<Log, 'append'>;
  /**
   * Called when there may be new commits or replies to process. Called often, so it must be cheap.
   */
  readonly dirty: (replica: Replica) => void;
  /** Called when an idle replica needs a tick sooner than it last reported. */
  readonly wake: () => void;
  /** Returns the last archived slot, while this replica leads. Undefined if there is no archive. */
  readonly archived?: () => number;
  readonly trace?: Trace<State, Output>;
  readonly limits?: Limits;
}

/** Limits the snapshot copies of all groups on the node. */
export interface Copies {
  readonly made: Turns;
  readonly served: Turns;
}

/**
 * The items lack slots that were already truncated from the log. Whatever the cause, peers have
 * them.
 */
export class ItemsLost extends Error {
  override readonly name = 'ItemsLost';
}

type Given = Pick<
  ReplicaOptions,
  'identity' | 'longerMs' | 'first' | 'image' | 'isNew' | 'takesItems' | 'nowMs'
> & { readonly items: Pick<Items, 'applied' | 'apply' | 'copy'> };

interface Beginning {
  readonly start: State;
  /** The entries that a future member has copied, after any slots that it skipped. */
  readonly copied: readonly Command[];
}

/**
 * Computes a replica's initial state: a new member of the first epoch, a member recovered from its
 * log, or a future member that is still catching up.
 */
export function beginning(o: Given): Beginning {
  const { start, copied } = begun(o);
  const state = lead(start, { isNew: o.isNew === true });
  return { start: evenState(state, start), copied };
}

function begun(o: Given): Beginning {
  const { identity, first, image } = o;
  if (first.members.includes(identity.id)) {
    if (image === undefined) return { start: init(identity, first), copied: [] };
    return { start: member(o, inFirstEpoch(image)), copied: [] };
  }
  if (image === undefined) return { start: init(identity), copied: [] };
  if (image.promised.epoch > 0) return { start: member(o, image), copied: [] };
  const { log } = image;
  if (o.takesItems) {
    checkItems(o, log);
    // The most recently copied entries may be in the log but not yet in the items.
    o.items.copy(log.base + 1, log.slice(log.base + 1));
  }
  const waiting = { ...image, log: CommandLog.of([], log.base) };
  const { state } = restart({ identity, first, image: waiting, kept: log.base, nowMs: o.nowMs() });
  return { start: state, copied: log.slice(log.base + 1) };
}

function checkItems({ identity, items }: Given, { base }: CommandLog): void {
  if (items.applied >= base) return;
  const why = `its items end at slot ${items.applied}, and its log begins after slot ${base}`;
  throw new ItemsLost(`replica ${identity.id}: ${why}`);
}

/**
 * Recovers a member. A slot counts as chosen only if the log says so and the items have applied it.
 * The items alone are not enough: a copied snapshot may be ahead of the log, whose entries may then
 * not be the chosen ones.
 */
function member(o: Given, image: GroupImage): State {
  const { identity, items } = o;
  const { log, configuration } = image;
  const first = configuration ?? o.first;
  const nowMs = o.nowMs() + (o.longerMs ?? 0);
  const isStorage = applies(restart({ identity, first, image, kept: log.base, nowMs }).state);
  if (isStorage) checkItems(o, log);
  const told = Math.max(image.kept, log.base);
  const kept = isStorage ? Math.min(items.applied, told) : told;
  const { state, outputs } = restart({ identity, first, image, kept, nowMs });
  for (const output of outputs) {
    if (output.kind === 'apply' && isStorage) items.apply(output.first, output.commands);
  }
  return state;
}
