import { bulkhead } from 'cockatiel-4.0.0';
import { bindBulkhead } from './bulkhead.ts';

export const binding = bindBulkhead(bulkhead);
