import { Mutex } from 'async-mutex';
import { bindMutex } from './mutex.ts';

export const binding = bindMutex(Mutex);
