import express, { type Express } from 'express';
import { deposit } from './accounts.ts';

export const app: Express = express().use(express.json());
app.post('/deposits', async (request, response) => {
  response.json(await deposit(request.body.amount));
});
