/**
 * Reads the files of a tar archive from memory, in the ustar, GNU or pax format. The numbers are the
 * offsets and lengths of a header's fields.
 *
 * Invariant: only regular files are returned. A link to a file of the archive becomes a copy of it,
 * and any other link is omitted.
 */
import { posix } from 'node:path';

export interface ArchivedFile {
  readonly content: Buffer;
  readonly isExecutable: boolean;
}

/** Names that do not fit into a header precede it, in entries of their own. */
interface LongNames {
  path?: string;
  linkpath?: string;
}

const blockBytes = 512;
const ownerExecutes = 0o100;
const types = { file: '0', hardLink: '1', symlink: '2', path: 'L', linkpath: 'K', pax: 'x' };

/** Returns the files by their normalized names, which may still be absolute or start with `..`. */
export function tarEntries(tar: Buffer): Map<string, ArchivedFile> {
  const files = new Map<string, ArchivedFile>();
  const links = new Map<string, string>();
  let longNames: LongNames = {};
  for (const { header, content } of rawEntries(tar)) {
    const type = textAt(header, 156, 1) || types.file;
    if (type === types.pax) longNames = paxNames(content);
    else if (type === types.path) longNames.path = textAt(content, 0, content.length);
    else if (type === types.linkpath) longNames.linkpath = textAt(content, 0, content.length);
    else {
      const name = posix.normalize(longNames.path ?? nameIn(header));
      const target = longNames.linkpath ?? textAt(header, 157, 100);
      const isExecutable = (numberAt(header, 100, 8) & ownerExecutes) !== 0;
      if (type === types.file) files.set(name, { content, isExecutable });
      if (type === types.hardLink) links.set(name, posix.normalize(target));
      if (type === types.symlink) links.set(name, posix.join(posix.dirname(name), target));
      longNames = {};
    }
  }
  for (const [name, target] of links) {
    // A symbolic link may point to a hard link.
    const file = files.get(links.get(target) ?? target);
    if (file !== undefined) files.set(name, file);
  }
  return files;
}

function* rawEntries(tar: Buffer): Generator<{ header: Buffer; content: Buffer }> {
  // The archive ends with blocks of zeros.
  for (let position = 0; tar[position] !== 0;) {
    const start = position + blockBytes;
    const header = tar.subarray(position, start);
    const size = numberAt(header, 124, 12);
    const isWhole = size >= 0 && start + size <= tar.length;
    if (!isWhole) throw new Error('the tar archive is damaged or cut short');
    yield { header, content: tar.subarray(start, start + size) };
    position = start + Math.ceil(size / blockBytes) * blockBytes;
  }
}

function nameIn(header: Buffer): string {
  // The GNU format, whose magic ends with a space, has other fields in the place of the prefix.
  const prefix = textAt(header, 257, 6) === 'ustar' ? textAt(header, 345, 155) : '';
  return posix.join(prefix, textAt(header, 0, 100));
}

/** Reads lines such as `17 path=bin/java`. */
function paxNames(content: Buffer): LongNames {
  const records = [...content.toString().matchAll(/^\d+ (path|linkpath)=(.*)$/gm)];
  return Object.fromEntries(records.map(([, key, value]) => [key, value])) as LongNames;
}

function textAt(bytes: Buffer, offset: number, length: number): string {
  return bytes.toString('utf8', offset, offset + length).split('\0', 1)[0]!;
}

function numberAt(header: Buffer, offset: number, length: number): number {
  return Number.parseInt(textAt(header, offset, length), 8);
}
