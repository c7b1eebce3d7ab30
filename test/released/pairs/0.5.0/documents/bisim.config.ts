export default { gaps: { strict: '0.5' } };
