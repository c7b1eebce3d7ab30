/**
 * Creates the logger that every process uses: JSON lines on stderr, at the level set by TRIAD_LOG.
 */
import pino from 'pino';
import type { Logger } from 'pino';
import { BadConfig } from '../services/region/regionConfig.ts';
import { logLevels } from './command.ts';

export function createLogger(role: string): Logger {
  const level = process.env['TRIAD_LOG'] ?? 'info';
  if (!logLevels.includes(level)) {
    throw new BadConfig(`TRIAD_LOG is ${level}: set it to one of ${logLevels.join(', ')}`);
  }
  return pino({ name: role, level }, pino.destination({ dest: 2, sync: true }));
}
