/**
 * Traps let a fault wait until a node sends or receives a certain type of message. Faults that are
 * scheduled by time alone would seldom coincide with a message that is sent once a minute.
 */
import type { Command } from '../../src/protocol/replication/commandLog.ts';
import { contentOf, readMessage } from '../../src/services/replica/messageCodec.ts';
import type { GroupMessage } from '../../src/services/replica/messageCodec.ts';
import { readRequest } from '../../src/services/requests/requestCodec.ts';
import { stepsKey } from '../../src/services/transactions/steps.ts';
import { rangeKey } from '../../src/storage/placement.ts';
import { ByteReader } from '../../src/world/bytes.ts';

export const trapTypes = [
  ...(['prepare', 'promise', 'join', 'accept', 'accepted', 'commit', 'relinquish'] as const),
  ...(['epoch', 'copyAsk', 'copy', 'takeUp', 'itemsAsk', 'items'] as const),
  ...(['kept', 'floor', 'holds', 'partly'] as const),
] satisfies readonly GroupMessage['type'][];

/** A trap with this node id fires for whichever node meets its trigger first. */
export const anyNode = 'any';

const entries = {
  change: (command: Command) => command.kind === 'reconfigure',
  split: (command: Command) => command.kind === 'write' && command.key === rangeKey,
  steps: (command: Command) => command.kind === 'write' && command.key === stepsKey,
};

export interface Trigger {
  /**
   * A message type, or one of these:
   * - `change`: the last entry of an epoch, which names the members of the next.
   * - `reconfigure`: a control plane's request for such a change.
   * - `split` and `steps`: the log entries of a split and of transaction steps.
   */
  readonly type: GroupMessage['type'] | keyof typeof entries | 'reconfigure';
  /**
   * True to fire when the node sends the message. False to fire when it has received the message
   * but not yet read it.
   */
  readonly sends: boolean;
}

interface Trap extends Trigger {
  readonly node: string;
  /** Called when the trap fires, with the remote host and the host that met the trigger. */
  readonly spring: (remote: string, host: string) => void;
}

const isOf = (message: GroupMessage, type: Trigger['type']): boolean =>
  type in entries
    ? message.type === 'accept' && entries[type as keyof typeof entries](message.command)
    : message.type === type;

/** Whether a frame contains a message of this type. Handshakes and lease frames never do. */
function holds(frame: Buffer, type: Trigger['type']): boolean {
  // Nodes also send each other requests, which fail to parse here. Capturing a stack trace for each
  // would cost more than all of the parsing.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    const from = new ByteReader(frame);
    if (type === 'reconfigure') return readRequest(from).op.kind === type;
    if (contentOf(from) !== 'messages') return false;
    while (from.left > 0) if (isOf(readMessage(from).message, type)) return true;
    return false;
  } catch {
    return false;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

interface Passing {
  readonly host: string;
  /** The host at the other end. */
  readonly remote: string;
}

export class Traps {
  readonly #armed = new Set<Trap>();

  /** Returns a function that disarms the trap. */
  arm(trap: Trap): () => void {
    this.#armed.add(trap);
    return () => void this.#armed.delete(trap);
  }

  /** The hosts whose frames are inspected. No other host sends group messages. */
  nodes: ReadonlySet<string> = new Set();

  /** Called when a frame leaves a host or arrives at one. */
  passed({ host, remote }: Passing, sends: boolean, frame: Buffer): void {
    if (this.#armed.size === 0 || !this.nodes.has(remote)) return;
    for (const trap of this.#armed) {
      const isHere = trap.node === anyNode ? this.nodes.has(host) : trap.node === host;
      if (!isHere || trap.sends !== sends || !holds(frame, trap.type)) continue;
      this.#armed.delete(trap);
      trap.spring(remote, host);
      // Other traps of this kind wait for later frames, so that their faults do not all coincide.
      if (trap.node === anyNode) return;
    }
  }
}
