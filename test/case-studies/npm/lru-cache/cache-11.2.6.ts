import { LRUCache } from 'lru-cache-11.2.6';
import { bindCache } from './cache.ts';

export const binding = bindCache(LRUCache);
