import * as library from 'p-memoize-9.0.0';
import { bindMemo } from './memo.ts';

export const binding = bindMemo(library);
