import fastify, { type FastifyInstance } from 'fastify';
import { deposit } from './accounts.ts';

export const app: FastifyInstance = fastify();
app.post<{ Body: { amount: number } }>('/deposits', ({ body }) => deposit(body.amount));
