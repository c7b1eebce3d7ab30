export default { rooms: [{ specs: 'specs', binding: 'binding.ts' }] };
