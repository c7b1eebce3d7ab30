/**
 * Notices that a subject uses real sockets. The kernel then decides the order of overlapping calls,
 * so a failure would not repeat from its seed, and a suite that passes today could fail tomorrow.
 */
import { type AsyncHook, createHook } from 'node:async_hooks';

const socketResource = /^(TCP|UDP|HTTPCLIENT|HTTP2)/;

export class SocketWatch {
  seen = false;
  private readonly hook: AsyncHook = createHook({
    init: (_id, type) => {
      this.seen ||= socketResource.test(type);
    },
  });

  start(): void {
    this.hook.enable();
  }

  stop(): void {
    this.hook.disable();
  }
}
