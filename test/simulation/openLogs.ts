/**
 * Gives the simulator access to the write-ahead logs that simulated processes open. The services
 * keep their logs private, but the simulator must inspect them and their unwritten entries, so this
 * module wraps `LogFile.open`.
 */
import type { Log } from '../../src/storage/log/log.ts';
import { LogFile } from '../../src/storage/log/logFile.ts';
import type { Disk } from '../../src/world/disk.ts';

const told = new WeakMap<Disk, (log: Log) => void>();
const open = LogFile.open.bind(LogFile);

LogFile.open = async (disk, options) => {
  const log = await open(disk, options);
  told.get(disk)?.(log);
  return log;
};

export function whenOpen(disk: Disk, tell: (log: Log) => void): void {
  told.set(disk, tell);
}
