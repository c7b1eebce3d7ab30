const pool = require('../db');

exports.subscribe = async (email) => {
  if (!email.includes('@')) return 'invalid';
  const known = await pool.query('SELECT 1 FROM subscribers WHERE email = $1', [email]);
  if (known.rowCount > 0) return 'known';
  const added = await pool.query(
    'INSERT INTO subscribers (email) VALUES ($1) ON CONFLICT DO NOTHING',
    [email],
  );
  return added.rowCount > 0 ? 'welcome' : 'known';
};
