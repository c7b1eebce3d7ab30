// Prints the text of an HTML page, with a line for each block.
import { readFileSync } from 'node:fs';

const blockEnd = /<\/(?:h\d|p|div|li|tr|dd|pre|summary|header|nav|svg|footer)>/g;
const lines = readFileSync(process.argv[2], 'utf8')
  .replace(/<(head|script|style)\b[^]*?<\/\1>/g, '')
  .replace(blockEnd, '\n')
  .replace(/<[^>]*>/g, ' ')
  .replace(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)))
  .replace(/&(lt|quot|amp);/g, (_, name) => ({ lt: '<', quot: '"', amp: '&' })[name])
  .split('\n')
  .map((line) => line.replace(/\s+/g, ' ').trim());
console.log(lines.filter((line) => line !== '').join('\n'));
