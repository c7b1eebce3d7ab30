export const normalize = (code) => code.trim().toUpperCase();

export async function redeem(db, text) {
  const code = normalize(text);
  const coupon = await db('coupons').where({ code }).first();
  if (!coupon) return 'unknown';
  if (coupon.remaining <= 0) return 'used up';
  const count = await db('coupons')
    .where({ code })
    .where('remaining', '>', 0)
    .decrement('remaining');
  return count === 1 ? 'redeemed' : 'used up';
}
