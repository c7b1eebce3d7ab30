export default {
  name: 'lift',
  spec: 'specs/Lift.tla',
  init: ({ Top }) => ({ floor: 0, top: Top }),
  view: ({ floor }) => ({ floor }),
  actions: {
    Climb: (lift) => (lift.floor === 0 ? { ...lift, floor: 1 } : undefined),
    Jump: (lift) => (lift.floor === 1 ? { ...lift, floor: 2 } : undefined),
    Return: (lift) => (lift.floor === lift.top ? { ...lift, floor: 0 } : undefined),
  },
};
