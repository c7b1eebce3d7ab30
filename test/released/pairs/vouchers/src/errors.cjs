class Refusal extends Error {}

module.exports = { Refusal };
