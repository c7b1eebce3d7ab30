/** Builds a small zip archive in the format that `jar` writes. */
import { crc32, deflateRawSync } from 'node:zlib';

interface Entry {
  readonly name: string;
  readonly text: string;
  /** Whether the entry is stored uncompressed instead of deflated. */
  readonly stored?: boolean;
}

export function zipOf(entries: readonly Entry[]): Buffer {
  const files: Buffer[] = [];
  const directory: Buffer[] = [];
  let offset = 0;
  for (const { name, text, stored = false } of entries) {
    const content = Buffer.from(text);
    const compressed = stored ? content : deflateRawSync(content);
    const headerFields = Buffer.alloc(22);
    headerFields.writeUInt16LE(20, 0);
    headerFields.writeUInt16LE(stored ? 0 : 8, 4);
    headerFields.writeUInt32LE(crc32(content), 10);
    headerFields.writeUInt32LE(compressed.length, 14);
    headerFields.writeUInt32LE(content.length, 18);
    const lengths = Buffer.alloc(4);
    lengths.writeUInt16LE(name.length);
    const localHeader = Buffer.concat([
      Buffer.from('PK\u0003\u0004'),
      headerFields,
      lengths,
      Buffer.from(name),
    ]);
    files.push(localHeader, compressed);
    const rest = Buffer.alloc(14);
    rest.writeUInt32LE(offset, 10);
    const entry = [Buffer.from('PK\u0001\u0002'), Buffer.from([20, 0]), headerFields, lengths];
    directory.push(...entry, rest, Buffer.from(name));
    offset += localHeader.length + compressed.length;
  }
  const centralDirectory = Buffer.concat(directory);
  const end = Buffer.alloc(18);
  end.writeUInt16LE(entries.length, 4);
  end.writeUInt16LE(entries.length, 6);
  end.writeUInt32LE(centralDirectory.length, 8);
  end.writeUInt32LE(offset, 12);
  return Buffer.concat([...files, centralDirectory, Buffer.from('PK\u0005\u0006'), end]);
}
