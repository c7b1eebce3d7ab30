/**
 * Gives the simulator access to the write-ahead logs that simulated processes open. The services
 * keep their logs private, but the simulator must inspect them and their unwritten entries, so this
 * module wraps `LogFile.open`.
 */
import type { Log, LogEntry } from '../../src/storage/log/log.ts';
import { LogFile } from '../../src/storage/log/logFile.ts';
import type { Disk } from '../../src/platform/disk.ts';

type Listener = (log: Log, recovered: readonly LogEntry[]) => void;

const listeners = new WeakMap<Disk, Listener>();
const open = LogFile.open.bind(LogFile);

LogFile.open = async (disk, options) => {
  const listener = listeners.get(disk);
  if (listener === undefined) return open(disk, options);
  const recovered: LogEntry[] = [];
  const onRecord = (entry: LogEntry, position: number): void => {
    recovered.push(entry);
    options.onRecord?.(entry, position);
  };
  const log = await open(disk, { ...options, onRecord });
  listener(log, recovered.splice(0));
  return log;
};

export function onLogOpened(disk: Disk, listener: Listener): void {
  listeners.set(disk, listener);
}
