/**
 * Checks that the messages of replicas decode to exactly what was encoded. The specs check each
 * replica's steps in isolation, so they would accept a message that changed in transit.
 */
import { isDeepStrictEqual } from 'node:util';
import { LeaseReader, LeaseWriter } from '../../../src/services/node/links/leaseRoundCodec.ts';
import { Peers } from '../../../src/services/node/links/peers.ts';
import type { LeaseMessage } from '../../../src/services/replica/deferredLeases.ts';
import {
  readFrameKind,
  readMessage,
  writeMessage,
} from '../../../src/services/replica/messageCodec.ts';
import type { GroupMessage } from '../../../src/services/replica/messageCodec.ts';
import { ByteReader, ByteWriter } from '../../../src/platform/bytes.ts';

type Report = (violation: string) => void;
/** `toNode` is undefined for the messages of a repeated lease round. */
export type MessageListener = (group: number, message: GroupMessage, toNode?: string) => void;

/** Frequent messages are much alike, so only this many of each type are decoded. */
const roundTripsMax = 40;

function watchMessages(report: Report, onSent: MessageListener): () => void {
  const counts = new Map<GroupMessage['type'], number>();
  const { send } = Peers.prototype;
  Peers.prototype.send = function (this: Peers, node, group, message) {
    const count = counts.get(message.type) ?? 0;
    if (count < roundTripsMax) {
      counts.set(message.type, count + 1);
      const writer = new ByteWriter();
      writeMessage(writer, group, message);
      if (!isDeepStrictEqual(readMessage(new ByteReader(writer.take())), { group, message }))
        report(`a '${message.type}' message of group ${group} is not read as it was written`);
    }
    onSent(group, message, node);
    send.call(this, node, group, message);
  };
  return () => void (Peers.prototype.send = send);
}

interface Lease {
  readonly group: number;
  readonly message: LeaseMessage;
}

/**
 * The leases that one writer was given for its next frame and for its previous one. A frame carries
 * one round of leases for many groups, and `repeat` sends the previous round again.
 */
interface WriterState {
  readonly reader: LeaseReader;
  pendingLeases: Lease[];
  previousLeases: readonly Lease[];
}

const textOf = (leases: readonly Lease[]): string =>
  leases
    .map(
      ({ group, message: { type, ballot, sentAtMs } }) =>
        `${type} ${group} ${ballot.epoch}.${ballot.round}.${ballot.replica} at ${sentAtMs}`,
    )
    .join(', ');

function watchLeaseRounds(report: Report, onSent: MessageListener): () => void {
  const statesByWriter = new WeakMap<LeaseWriter, WriterState>();
  const stateOf = (writer: LeaseWriter): WriterState => {
    if (!statesByWriter.has(writer))
      statesByWriter.set(writer, {
        reader: new LeaseReader(),
        pendingLeases: [],
        previousLeases: [],
      });
    return statesByWriter.get(writer)!;
  };
  const { add, repeat, take } = LeaseWriter.prototype;
  LeaseWriter.prototype.add = function (this: LeaseWriter, group, message) {
    const isAdded = add.call(this, group, message);
    if (isAdded) stateOf(this).pendingLeases.push({ group, message });
    return isAdded;
  };
  LeaseWriter.prototype.repeat = function (this: LeaseWriter, sentAtMs) {
    const writerState = stateOf(this);
    writerState.pendingLeases = writerState.previousLeases.map(({ group, message }) => ({
      group,
      message: { ...message, sentAtMs },
    }));
    for (const { group, message } of writerState.pendingLeases) onSent(group, message);
    repeat.call(this, sentAtMs);
  };
  LeaseWriter.prototype.take = function (this: LeaseWriter) {
    const [writerState, frame] = [stateOf(this), take.call(this)];
    const frameReader = new ByteReader(frame);
    const leases: Lease[] = [];
    readFrameKind(frameReader);
    writerState.reader
      .read(frameReader)
      .forEach((group, message) => leases.push({ group, message }));
    const [encoded, decoded] = [textOf(writerState.pendingLeases), textOf(leases)];
    if (decoded !== encoded) report(`the lease round [${encoded}] is read as [${decoded}]`);
    [writerState.previousLeases, writerState.pendingLeases] = [writerState.pendingLeases, []];
    return frame;
  };
  return () => void Object.assign(LeaseWriter.prototype, { add, repeat, take });
}

/** Also passes on every message that a node sends. Returns a function that removes the hooks. */
export function watchRoundTrips(report: Report, onSent: MessageListener): () => void {
  const removers = [watchMessages(report, onSent), watchLeaseRounds(report, onSent)];
  return () => removers.forEach((remove) => remove());
}
