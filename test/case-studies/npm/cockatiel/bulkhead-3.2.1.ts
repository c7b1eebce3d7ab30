import { bulkhead } from 'cockatiel';
import { bindBulkhead } from './bulkhead.ts';

export const binding = bindBulkhead(bulkhead);
