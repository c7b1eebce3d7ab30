/**
 * `npm run verify`: runs `bisim verify` on the first tier. With `--only`, it searches the default tier
 * too, so that nobody needs to know the tier of a check in order to run it.
 */
import { readFileSync } from 'node:fs';

const manifestUrl = new URL('../package.json', import.meta.url);
const { bin } = JSON.parse(readFileSync(manifestUrl, 'utf8'));

const hasFlag = (name) => process.argv.some((argument) => argument.split('=')[0] === name);

const tier = hasFlag('--only') ? 'default' : 'first';
process.argv.splice(2, 0, 'verify', ...(hasFlag('--tier') ? [] : ['--tier', tier]));
await import(new URL(bin.bisim, manifestUrl).href);
