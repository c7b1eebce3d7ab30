import { drizzle } from 'drizzle-orm/node-postgres';
import { Pool } from 'pg';

export * from './schema';

export const pool = new Pool({ connectionString: process.env['DATABASE_URL'] });
export const db = drizzle(pool);
