/**
 * Batches the responses to clients. Those of one event loop turn share a frame, up to a size limit.
 */
import { ByteWriter } from '../../../platform/bytes.ts';
import type { Link } from '../../../platform/wire.ts';
import { frameFlushBytes, writeResponse } from '../../requests/requestCodec.ts';
import type { Response } from '../../requests/requestCodec.ts';

export class ResponseBatcher {
  readonly #pending = new Map<Link, ByteWriter>();

  add(link: Link, response: Response): void {
    let pending = this.#pending.get(link);
    if (pending === undefined) {
      pending = new ByteWriter();
      this.#pending.set(link, pending);
    }
    writeResponse(pending, response);
    if (pending.length > frameFlushBytes) link.send(pending.take());
  }

  flush(): void {
    for (const [link, pending] of this.#pending) link.send(pending.take());
    this.#pending.clear();
  }
}
