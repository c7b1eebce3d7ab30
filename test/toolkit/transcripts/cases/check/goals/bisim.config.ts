export default { parallel: 1, rooms: [{ specs: '.', binding: 'binding.ts' }] };
