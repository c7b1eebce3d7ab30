import type { Model } from 'bisim/history';

interface Reply {
  status: 'ok' | 'rejected';
  value?: number;
}

/** The state lists the free lockers. A request is rejected only if there is none. */
export const model: Model<readonly number[]> = {
  name: 'lockers',
  operations: ['take', 'release'],
  init: [1, 2],
  step(free, { op, value, result }) {
    if (op === 'release') return [...free, Number(value)].sort((a, b) => a - b);
    const reply = result as Reply | null;
    if (reply?.status === 'rejected') return free.length === 0 ? free : undefined;
    const rest = free.filter((locker) => locker !== reply?.value);
    return rest.length < free.length ? rest : undefined;
  },
};
