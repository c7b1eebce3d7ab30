/**
 * The groups of which a damaged log tells that no replica is here. Nobody builds those anew, so they would be in
 * quarantine, and keep the log from being truncated, for ever: their end is written once more instead. What must
 * hold: nothing intact is given up by that. A replica that began in what was lost is then lost as with a wiped disk:
 * its number is not borne here again, and what is built here has another name, so it never votes.
 */
import type { LogEntry } from '../../../storage/log/log.ts';
import type { LogFile } from '../../../storage/log/logFile.ts';
import { recordKinds, replicaRecord } from '../../replica/groupRecords.ts';

const end = Buffer.from(replicaRecord('').body);

export class EndedGroups {
  /** Of each group that has intact records, whether the last of them is the end of a replica. */
  readonly #isEnded = new Map<number, boolean>();

  /** Every intact record, in order, also behind damage. */
  note({ group, kind, body }: LogEntry): void {
    // The last items of a replica may become durable after its end.
    if (kind === recordKinds.kept && this.#isEnded.has(group)) return;
    this.#isEnded.set(group, kind === recordKinds.replica && end.equals(body));
  }

  /** Those in quarantine. `withItems`: the groups that the item store holds something of. */
  due(log: Pick<LogFile, 'damage' | 'modeOf' | 'isTorn'>, withItems: readonly number[]): number[] {
    const owners = log.damage.flatMap(({ group }) => group ?? []);
    const hasItems = new Set(withItems);
    return [...new Set([...this.#isEnded.keys(), ...owners])].filter((group) => {
      const isEnded = this.#isEnded.get(group);
      if (isEnded === false || log.modeOf(group) !== 'quarantined') return false;
      // A child whose only record is torn is yet to begin, in doubt.
      if (log.isTorn(group)) return isEnded === true;
      // Items may be those of a later replica, of which every record is lost.
      return !hasItems.has(group);
    });
  }
}
