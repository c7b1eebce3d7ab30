export default {
  name: 'idle',
  start: ({ name }) => name,
  receive() {},
  view() {
    process.kill(process.pid, 'SIGINT');
    // If this returned, the number of runs before the signal arrives would vary.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  },
};
