import running from './running.mjs';

/** Never returns to the event loop, but leaves the CPU to other tests. */
function loop() {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  for (;;) Atomics.wait(cell, 0, 0, 10);
}

const Release = () => new Promise(() => setTimeout(loop));

export default { ...running, deterministic: false, actions: { ...running.actions, Release } };
