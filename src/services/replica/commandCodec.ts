/**
 * The binary encoding of commands and ballots, used both on the wire and in the write-ahead log.
 */
import type { Ballot } from '../../protocol/replication/ballot.ts';
import { noop } from '../../protocol/replication/commandLog.ts';
import type { Command, KeyValue } from '../../protocol/replication/commandLog.ts';
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';

export function writeBallot(to: ByteWriter, { epoch, round, replica }: Ballot): void {
  to.count(epoch).count(round).text(replica);
}

export function readBallot(from: ByteReader): Ballot {
  return { epoch: from.count(), round: from.count(), replica: from.text() };
}

export function writeCommand(to: ByteWriter, command: Command): void {
  if (command.kind === 'noop') {
    to.byte(0);
    return;
  }
  if (command.kind === 'reconfigure') {
    const { epoch, members, storage } = command;
    to.byte(2).count(epoch);
    for (const names of [members, storage]) to.list(names, (each, name) => each.text(name));
    return;
  }
  const { call, key, value, also } = command;
  to.byte(also === undefined ? 1 : 3)
    .text(call)
    .text(key)
    .optional(value);
  if (also !== undefined) to.list(also, (each, one) => each.text(one.key).optional(one.value));
}

const commandBytes = 64;

const lengthOf = ({ key, value }: KeyValue): number => key.length + (value?.length ?? 0);

/** The approximate size of a command in bytes, whether encoded or in memory. */
export function sizeOf(command: Command): number {
  if (command.kind !== 'write') return commandBytes;
  const { call, also } = command;
  let length = call.length + lengthOf(command);
  if (also !== undefined) for (const each of also) length += lengthOf(each);
  return commandBytes + 2 * length;
}

export function readCommand(from: ByteReader): Command {
  const kind = from.byte();
  if (kind === 0) return noop;
  if (kind === 2) {
    const epoch = from.count();
    const names = (): string[] => from.list((each) => each.text());
    return { kind: 'reconfigure', epoch, members: names(), storage: names() };
  }
  if (kind !== 1 && kind !== 3) throw new Malformed(`unknown command kind: ${kind}`);
  const call = from.text();
  const keyValue = (): KeyValue => ({ key: from.text(), value: from.optional() });
  const { key, value } = keyValue();
  if (kind === 1) return { kind: 'write', call, key, value };
  return { kind: 'write', call, key, value, also: from.list(keyValue) };
}
