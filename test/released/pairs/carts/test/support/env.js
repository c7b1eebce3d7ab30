process.env.CARTS_TABLE = 'carts-test';
