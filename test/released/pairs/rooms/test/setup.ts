import { afterAll } from 'vitest';
import { pool } from '@/db';

afterAll(() => pool.end());
