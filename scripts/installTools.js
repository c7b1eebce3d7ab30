/**
 * Installs the packages of test/tools, unless they are up to date.
 *
 * Usage: node scripts/installTools.js [COMMAND]
 *   COMMAND  What needs them, for messages. The default is the running npm script.
 */
import { join } from 'node:path';
import { installTools } from './build/tools.js';

process.chdir(join(import.meta.dirname, '..'));
await installTools(process.argv[2]);
