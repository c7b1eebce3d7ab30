/**
 * Gives the simulator access to the write-ahead logs that simulated processes open. The services
 * keep their logs private, but the simulator must inspect them and their unwritten entries, so this
 * module wraps `LogFile.open`.
 */
import type { Log } from '../../src/storage/log/log.ts';
import { LogFile } from '../../src/storage/log/logFile.ts';
import type { Disk } from '../../src/platform/disk.ts';

const listeners = new WeakMap<Disk, (log: Log) => void>();
const open = LogFile.open.bind(LogFile);

LogFile.open = async (disk, options) => {
  const log = await open(disk, options);
  listeners.get(disk)?.(log);
  return log;
};

export function onLogOpened(disk: Disk, listener: (log: Log) => void): void {
  listeners.set(disk, listener);
}
