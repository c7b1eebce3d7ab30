/**
 * Reads a history from the directory of a test run. Jepsen and Maelstrom store it in one file.
 * etcd's robustness tests write one `client-N/operations.json` per client, and these are read
 * together.
 */
import { createReadStream, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Columns } from '../../columns.ts';
import { readInto, readWhole } from '../historyFile.ts';
import type { ReadOptions } from '../lineReader.ts';
import { gap } from '../../../../base/verdict/findings.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';

export async function readFolder(
  path: string,
  options: ReadOptions & { readonly name: string },
  readFile: (path: string, options: ReadOptions & { readonly name: string }) => Promise<Columns>,
): Promise<Columns> {
  const { name } = options;
  const historyFile = ['history.edn', 'history.txt'].find((file) => existsSync(join(path, file)));
  if (historyFile !== undefined) {
    return readFile(join(path, historyFile), { ...options, name: `${name}/${historyFile}` });
  }
  const clientFolders = readdirSync(path).filter((each) => /^client-\d+$/.test(each));
  const hasWatches = clientFolders.some((each) => existsSync(join(path, each, 'watch.json')));
  const clients = clientFolders
    .map((each) => `${each}/operations.json`)
    .filter((each) => existsSync(join(path, each)));
  if (clients.length === 0) {
    throw new HistoryError(
      `${name}: no history found in this directory: pass the files explicitly`,
    );
  }
  return readWhole(options, async (reader) => {
    if (hasWatches) {
      const details = { name: 'watches', next: "Check them with etcd's own validation." };
      reader.log.gaps.push(gap('suspect-input', 'the watches in watch.json are not read', details));
    }
    for (const client of clients) {
      const bytes = createReadStream(join(path, client));
      const revision = await readInto(reader, bytes, { ...options, name: `${name}/${client}` });
      if (revision !== undefined) return revision;
    }
    return undefined;
  });
}
