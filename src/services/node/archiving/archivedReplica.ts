/** What the archiver sees of a replica, and how much of its log waits to be archived. */
import type { Command, CommandLog } from '../../../protocol/replication/commandLog.ts';
import type { Tokens } from '../../replica/tokens.ts';

/** What the archiver sees of a replica. */
export interface ArchivedReplica {
  readonly serving: boolean;
  readonly state: { readonly phase: string; readonly commit: number; readonly log: CommandLog };
  /** Of writes whose slots were dropped. */
  readonly calls?: { readonly tokens: Pick<Tokens, 'slotOf' | 'through'> };
}

/** What an entry costs beside its texts. */
export const entryBytes = 32;

/** Of one group, while this node leads it. */
export interface Progress {
  /** The last slot that the archive lists; undefined until it was asked. */
  through: number | undefined;
  /** Chosen slots that were measured, and how large they and what waits before them are. */
  seen: number;
  bytes: number;
  /** Since when something waits to be archived. */
  sinceMs: number;
  /** When barriers are archived that no write has followed. */
  barriersMs?: number | undefined;
  pauseMs: number;
  notBeforeMs: number;
  queued: boolean;
  /** `through` is to be read from the archive again, which may have lost it. */
  isUnchecked?: boolean;
  /** Why it came to nothing last. */
  failed: Error | undefined;
  waiters: ((through: number) => void)[];
}

/** A leader's barrier counts nothing: a group that only elects is in no hurry. */
export function sizeOf(command: Command): number {
  if (command.kind === 'noop') return 0;
  if (command.kind !== 'write') return entryBytes;
  const texts = [command, ...(command.also ?? [])].flatMap(({ key, value }) => [key, value ?? '']);
  return texts.reduce((bytes, text) => bytes + text.length, entryBytes + command.call.length);
}

/** Whether nothing but barriers stands in the slots after one. */
export function isEmpty(log: CommandLog | undefined, after: number, upTo: number): boolean {
  if (log === undefined || after < log.base) return false;
  for (let slot = after + 1; slot <= upTo; slot += 1) if (sizeOf(log.at(slot)) > 0) return false;
  return true;
}

/** What waits of a group, about: what is not measured yet counts as what is. */
export function waitingBytes(
  { through, seen, bytes }: Progress,
  { state }: ArchivedReplica,
): number {
  const after = Math.max(through ?? 0, state.log.base);
  return seen > after ? (bytes * (state.commit - after)) / (seen - after) : bytes;
}
