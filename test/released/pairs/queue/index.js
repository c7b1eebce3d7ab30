exports.Queue = require('./lib/queue');
