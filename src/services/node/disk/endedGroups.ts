/**
 * Finds the quarantined groups that, according to a damaged log, no longer have a replica on this
 * node. Such groups are never rebuilt, so they would stay in quarantine and block log truncation
 * for ever. The node instead writes their end record again, which is the log record that says that
 * a group has no replica here.
 *
 * Invariant: this discards no intact data. If all records of a replica were lost, the effect is the
 * same as wiping the disk: its group is never created on this disk again, and a rebuilt replica has
 * a new name, so the old one never votes.
 */
import type { LogEntry } from '../../../storage/log/log.ts';
import type { LogFile } from '../../../storage/log/logFile.ts';
import { recordKinds, replicaRecord } from '../../replica/groupRecords.ts';

const endRecordBody = Buffer.from(replicaRecord('').body);

export class EndedGroups {
  /** For each group with intact records, whether the last of them ends a replica. */
  readonly #isEnded = new Map<number, boolean>();

  /** Call this for every intact record in order, including those after the damage. */
  observe({ group, kind, body }: LogEntry): void {
    // A record of how far a replica's items are persisted may follow its end record, and does not
    // start a new replica.
    if (kind === recordKinds.kept && this.#isEnded.has(group)) return;
    this.#isEnded.set(group, kind === recordKinds.replica && endRecordBody.equals(body));
  }

  /**
   * The quarantined groups whose end record must be written again. `withItems` lists the groups
   * that have data in the item store.
   */
  groupsToEnd(
    log: Pick<LogFile, 'damage' | 'modeOf' | 'isTorn'>,
    withItems: readonly number[],
  ): number[] {
    const damagedGroups = log.damage.flatMap(({ group }) => group ?? []);
    const hasItems = new Set(withItems);
    return [...new Set([...this.#isEnded.keys(), ...damagedGroups])].filter((group) => {
      const isEnded = this.#isEnded.get(group);
      if (isEnded === false || log.modeOf(group) !== 'quarantined') return false;
      // A split's child whose only record is torn has yet to start. It will start in doubt, that
      // is, as a replica that may have lost durable state.
      if (log.isTorn(group)) return isEnded === true;
      // Any items may belong to a later replica, all of whose records were lost.
      return !hasItems.has(group);
    });
  }
}
