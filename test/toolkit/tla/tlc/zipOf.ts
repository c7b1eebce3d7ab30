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
    // Shared by both headers of an entry. The fields that are set are the required zip version, the
    // method (8 is deflate), the CRC, the compressed size and the original size.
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
    // The remaining fields of a central directory entry. The last is the local header's offset.
    const trailingFields = Buffer.alloc(14);
    trailingFields.writeUInt32LE(offset, 10);
    const entry = [Buffer.from('PK\u0001\u0002'), Buffer.from([20, 0]), headerFields, lengths];
    directory.push(...entry, trailingFields, Buffer.from(name));
    offset += localHeader.length + compressed.length;
  }
  const centralDirectory = Buffer.concat(directory);
  // The end record: the number of entries (twice), and the size and offset of the directory.
  const endRecord = Buffer.alloc(18);
  endRecord.writeUInt16LE(entries.length, 4);
  endRecord.writeUInt16LE(entries.length, 6);
  endRecord.writeUInt32LE(centralDirectory.length, 8);
  endRecord.writeUInt32LE(offset, 12);
  return Buffer.concat([...files, centralDirectory, Buffer.from('PK\u0005\u0006'), endRecord]);
}
