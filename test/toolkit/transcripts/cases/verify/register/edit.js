// Usage: node edit.js FILE OLD NEW [OLD NEW]…
// Replaces the first occurrence of each OLD, and fails if there is none. `$&` in NEW stands for OLD.
import { readFileSync, writeFileSync } from 'node:fs';

const [path, ...edits] = process.argv.slice(2);
let text = readFileSync(path, 'utf8');
for (let index = 0; index < edits.length; index += 2) {
  if (!text.includes(edits[index])) throw new Error(`${path} lacks ${edits[index]}`);
  text = text.replace(edits[index], edits[index + 1]);
}
writeFileSync(path, text);
