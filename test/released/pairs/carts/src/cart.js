const TableName = process.env.CARTS_TABLE;

export async function add(db, cart, sku, cents) {
  await db.put({ TableName, Item: { cart, sku, cents } });
}

export async function total(db, cart) {
  let cents = 0;
  let ExclusiveStartKey;
  do {
    const page = await db.query({
      TableName,
      KeyConditionExpression: 'cart = :cart',
      ExpressionAttributeValues: { ':cart': cart },
      ConsistentRead: true,
      ExclusiveStartKey,
    });
    for (const item of page.Items) cents += item.cents;
    ExclusiveStartKey = page.LastEvaluatedKey;
  } while (ExclusiveStartKey);
  return cents;
}
