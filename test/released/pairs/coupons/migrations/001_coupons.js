export async function up(db) {
  await db.schema.createTable('coupons', (table) => {
    table.text('code').primary();
    table.integer('remaining').notNullable();
  });
}
