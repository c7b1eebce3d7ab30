/**
 * Patches s3rver, the S3 server that the tests use, to make puts atomic as they are in Amazon S3.
 * Unpatched, it acknowledges a put before the bytes reach the file, and lets two puts of one key
 * write the same file concurrently. The patch runs one put at a time, writing a temporary file and
 * then renaming it.
 */
import { createHash } from 'node:crypto';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import Store from 's3rver/lib/stores/filesystem.js';

let before = Promise.resolve();

/** Runs `work` after all previously queued operations have finished. */
function alone(work) {
  const mine = before.then(work);
  before = mine.catch(() => undefined);
  return mine;
}

Store.prototype.putObject = async function putWhole({ bucket, key, content, metadata }) {
  const bytes = Buffer.isBuffer(content) ? content : await buffer(content);
  const md5 = createHash('md5').update(bytes).digest('hex');
  const at = this.getResourcePath(bucket, key, 'object');
  return alone(async () => {
    await mkdir(dirname(at), { recursive: true });
    const aside = join(this.rootDirectory, 'being-put');
    await writeFile(aside, bytes);
    await rename(aside, at);
    await this.putMetadata(bucket, key, metadata, md5);
    return { size: bytes.length, md5 };
  });
};

// Reads and deletes are queued too, or they could see an object whose files are partly written.
for (const name of ['getObject', 'listObjects', 'deleteObject']) {
  const { [name]: method } = Store.prototype;
  Store.prototype[name] = function alsoAlone(...asked) {
    return alone(() => method.apply(this, asked));
  };
}
