import * as library from 'p-memoize';
import { bindMemo } from './memo.ts';

export const binding = bindMemo(library);
