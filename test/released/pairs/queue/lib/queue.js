const { EventEmitter } = require('node:events');

module.exports = class Queue extends EventEmitter {
  constructor({ capacity, dropOldest = false }) {
    super();
    this.capacity = capacity;
    this.dropOldest = dropOldest;
    this.items = [];
  }

  offer(item) {
    if (this.items.length >= this.capacity) {
      if (!this.dropOldest) return false;
      this.emit('drop', this.items.shift());
    }
    this.items.push(item);
    this.emit('item', item);
    return true;
  }

  poll() {
    const item = this.items.shift();
    if (this.items.length === 0) this.emit('empty');
    return item;
  }
};
