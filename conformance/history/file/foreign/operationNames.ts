/** Operations whose other names mean the same everywhere, without case, dashes and underscores. */
const others: Readonly<Record<string, string>> = {
  set: 'put',
  del: 'delete',
  compareandswap: 'cas',
  compareandset: 'cas',
  enq: 'enqueue',
  deq: 'dequeue',
  inc: 'increment',
  dec: 'decrement',
  incr: 'increment',
  decr: 'decrement',
  incrby: 'add',
};

export function operationNamed(name: string): string {
  return others[name.toLowerCase().replace(/[^a-z]/g, '')] ?? name;
}
