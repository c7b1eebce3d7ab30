import { LRUCache } from 'lru-cache';
import { bindCache } from './cache.ts';

export const binding = bindCache(LRUCache);
