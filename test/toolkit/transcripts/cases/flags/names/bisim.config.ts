export default { gaps: { strict: true }, rooms: [{ specs: 'specs', binding: 'dial.ts' }] };
