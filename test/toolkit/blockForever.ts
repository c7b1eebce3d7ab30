/** A statement that never returns to the event loop, like `for (;;);`, but uses no CPU. */
export const blockForever: string =
  'for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);';
