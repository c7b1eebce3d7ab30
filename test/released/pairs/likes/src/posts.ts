import { db } from './aws';

export async function like(slug: string): Promise<void> {
  const Update = {
    TableName: 'posts',
    Key: { slug },
    UpdateExpression: 'ADD likes :one',
    ExpressionAttributeValues: { ':one': 1 },
  };
  await db.transactWrite({ TransactItems: [{ Update }] });
}

export async function countLikes(slug: string): Promise<number> {
  const { Item } = await db.get({ TableName: 'posts', Key: { slug } });
  return Number(Item?.['likes']);
}
