import * as library from 'p-memoize-6.0.2';
import { bindMemo } from './memo.ts';

export const binding = bindMemo(library);
