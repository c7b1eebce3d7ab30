import { Mutex } from 'async-mutex-0.2.4';
import { bindMutex } from './mutex.ts';

export const binding = bindMutex(Mutex);
