module.exports = require('../config/tariff');
