/**
 * Faults that wait for a node to send a message of some kind, or to get one. What is said once in a
 * minute is seldom met by faults that know the clock alone.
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

/** A trap for this node is sprung by whichever node meets its trigger first. */
export const anyNode = 'any';

const entries = {
  change: (command: Command) => command.kind === 'reconfigure',
  split: (command: Command) => command.kind === 'write' && command.key === rangeKey,
  steps: (command: Command) => command.kind === 'write' && command.key === stepsKey,
};

export interface Trigger {
  /**
   * `change`: the last entry of an epoch, which tells who is in the next one; `reconfigure`: what a
   * control plane asks for that; `split` and `steps`: the entries of a split and of transaction steps.
   */
  readonly type: GroupMessage['type'] | keyof typeof entries | 'reconfigure';
  /** Else it gets it, and has not read it yet. */
  readonly sends: boolean;
}

interface Trap extends Trigger {
  readonly node: string;
  /** Receives the other end, and the host that met the trigger. */
  readonly spring: (remote: string, host: string) => void;
}

const isOf = (message: GroupMessage, type: Trigger['type']): boolean =>
  type in entries
    ? message.type === 'accept' && entries[type as keyof typeof entries](message.command)
    : message.type === type;

/** Of frames between nodes: those that begin a link, or carry leases, bring none. */
function holds(frame: Buffer, type: Trigger['type']): boolean {
  // Nodes send each other requests, too: where an error was made costs more than all that is read here.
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
  /** At the other end. */
  readonly remote: string;
}

export class Traps {
  readonly #armed = new Set<Trap>();

  /** Gives what takes it away. */
  arm(trap: Trap): () => void {
    this.#armed.add(trap);
    return () => void this.#armed.delete(trap);
  }

  /** Those whose frames are looked at: nobody else sends messages of groups. */
  nodes: ReadonlySet<string> = new Set();

  /** A frame leaves a host, or has come to one. */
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
