// README: `concurrency` is the "number of concurrent tasks that could be executed in parallel".
import assert from 'node:assert/strict';

const { default: fastq } = await import(process.argv[2] ?? 'fastq-1.16.0');

let running = 0;
const queue = fastq(() => (running += 1), 1);
queue.push('first');
queue.push('second');
queue.pause();
queue.resume();

assert.ok(running === 1, `${running} tasks run at once with a concurrency of 1`);
